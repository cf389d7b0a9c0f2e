package main

import (
	"encoding/json"
	"os"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
)

// exchange is an encoded request and its reply, from ../many/traffic.ts.
type exchange struct {
	Path           string
	Request, Reply []byte
}

// registerMany is set by the code of ../many/sources.ts, which only the build for 300 methods has.
var registerMany func(*grpc.Server, []exchange)

func readJSON[T any](path string) (value T) {
	check(json.Unmarshal(must(os.ReadFile(path)), &value))
	return value
}

func repliesOf[T any](all []exchange, path string) (replies []*T) {
	for _, each := range all {
		if each.Path == path {
			reply := new(T)
			check(proto.Unmarshal(each.Reply, any(reply).(proto.Message)))
			replies = append(replies, reply)
		}
	}
	return replies
}

// mixedRequests returns a function that gives the path and the request of the next call of the job's mix.
func mixedRequests(j job) func() (string, any) {
	all, order := readJSON[[]exchange](j.Many.Exchanges), readJSON[[]int](j.Many.Order)
	var count atomic.Int64
	return func() (string, any) {
		next := all[order[int(count.Add(1))%len(order)]]
		return next.Path, mem.SliceBuffer(next.Request)
	}
}
