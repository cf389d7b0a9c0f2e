package main

import (
	"bytes"
	"context"
	"crypto/hmac"
	cryptorand "crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"
	"pipit.test/bench/pb"
)

// rawCodec sends an encoded request and drops replies, which makes the load cheap.
type rawCodec struct{}

func (rawCodec) Name() string                           { return "proto" }
func (rawCodec) Marshal(v any) (mem.BufferSlice, error) { return mem.BufferSlice{v.(mem.Buffer)}, nil }
func (rawCodec) Unmarshal(mem.BufferSlice, any) error   { return nil }

// connect opens all connections before the load starts.
func connect(j job) (connections []*grpc.ClientConn) {
	security := insecure.NewCredentials()
	if j.TLS {
		security = must(credentials.NewClientTLSFromFile(j.Certificate, ""))
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	options := []grpc.DialOption{grpc.WithTransportCredentials(security)}
	if j.Tuned {
		options = append(options, tuneClient()...)
	}
	for range j.Connections {
		c := must(grpc.NewClient(fmt.Sprint("passthrough:///127.0.0.1:", j.Ports[0]), options...))
		c.Connect()
		for state := c.GetState(); state != connectivity.Ready; state = c.GetState() {
			if !c.WaitForStateChange(ctx, state) {
				panic("cannot connect")
			}
		}
		connections = append(connections, c)
	}
	return connections
}

func messagesOf(j job) (requests []any, reply proto.Message) {
	query := []any{&pb.Query{Count: int32(j.Count)}}
	switch j.Method {
	case "List":
		return query, &pb.Page{}
	case "Watch":
		return query, &pb.Record{}
	case "Download":
		return query, &pb.Blob{}
	case "Bulk":
		return []any{&pb.Blob{Data: make([]byte, j.Count)}}, &pb.Blob{}
	}
	for file := bytes.NewReader(must(os.ReadFile(j.Requests))); file.Len() > 0; {
		request := &pb.Small{}
		check(protodelim.UnmarshalFrom(file, request))
		requests = append(requests, request)
	}
	return requests, &pb.Small{}
}

// newCaller returns a function that makes one call of the job.
func newCaller(j job) func(*grpc.ClientConn) error {
	path := "/bench.Bench/" + j.Method
	requests, reply := messagesOf(j)
	newReply := func() any { return reply.ProtoReflect().New().Interface() }
	var options []grpc.CallOption
	if !j.Decode {
		options = append(options, grpc.ForceCodecV2(rawCodec{}))
		for i, request := range requests {
			requests[i] = mem.SliceBuffer(must(proto.Marshal(request.(proto.Message))))
		}
		newReply = func() any { return reply }
	}
	nextRequest := func() (string, any) { return path, requests[rand.IntN(len(requests))] }
	if j.Many != nil {
		nextRequest = mixedRequests(j)
	}
	tokens := make([]string, j.Users)
	for i := range tokens {
		// The format is described in ../tokens.ts.
		claims := make([]byte, 413)
		must(cryptorand.Read(claims))
		signature := hmac.New(sha256.New, []byte("benchmark"))
		signature.Write(claims)
		tokens[i] = "Bearer " + base64.RawURLEncoding.EncodeToString(signature.Sum(claims))
	}
	// Made beforehand, as in ../program.ts.
	var ids, traces [8192]string
	for i := range ids {
		a, b, c := rand.Uint64(), rand.Uint64(), rand.Uint64()
		ids[i], traces[i] = fmt.Sprintf("%016x%016x", c, a), fmt.Sprintf("00-%016x%016x-%016x-01", a, b, c)
	}
	return func(connection *grpc.ClientConn) error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		path, request := nextRequest()
		if j.Users > 0 {
			id := rand.IntN(len(ids))
			ctx = metadata.AppendToOutgoingContext(ctx,
				"authorization", tokens[rand.IntN(j.Users)], "x-request-id", ids[id], "traceparent", traces[id])
		}
		if j.Method != "Watch" && j.Method != "Download" {
			return connection.Invoke(ctx, path, request, newReply(), options...)
		}
		stream, err := connection.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, path, options...)
		if err == nil {
			err = stream.SendMsg(request)
		}
		for received := 0; err == nil; received++ {
			if err = stream.RecvMsg(newReply()); err == io.EOF && received == j.Count {
				return nil
			}
		}
		return err
	}
}
