package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"pipit.test/bench/pb"
)

type bench struct {
	pb.UnimplementedBenchServer
	records []*pb.Record
	chunks  []*pb.Blob
}

func (*bench) Echo(_ context.Context, request *pb.Small) (*pb.Small, error) { return request, nil }
func (*bench) Bulk(_ context.Context, request *pb.Blob) (*pb.Blob, error)   { return request, nil }

func (*bench) EchoLater(ctx context.Context, request *pb.Small) (*pb.Small, error) {
	return request, checkRequestID(ctx)
}

func checkRequestID(ctx context.Context) error {
	if metadata.ValueFromIncomingContext(ctx, "x-request-id") == nil {
		return errors.New("the request id is missing")
	}
	return nil
}

func (b *bench) List(_ context.Context, query *pb.Query) (*pb.Page, error) {
	return &pb.Page{Records: b.records[:query.Count]}, nil
}

func (b *bench) Watch(query *pb.Query, stream grpc.ServerStreamingServer[pb.Record]) error {
	return sendAll(stream, b.records, int(query.Count))
}

func (b *bench) Download(query *pb.Query, stream grpc.ServerStreamingServer[pb.Blob]) error {
	return sendAll(stream, b.chunks, int(query.Count))
}

func sendAll[T any](stream grpc.ServerStreamingServer[T], items []*T, count int) error {
	for i := range count {
		if err := stream.Send(items[i%len(items)]); err != nil {
			return err
		}
	}
	return nil
}

func serve(j job) {
	var page pb.Page
	check(proto.Unmarshal(must(os.ReadFile(j.Records)), &page))
	service := &bench{records: page.Records, chunks: []*pb.Blob{{Data: bytes.Repeat([]byte{7}, 65536)}}}
	var options []grpc.ServerOption
	if j.Tuned {
		options = tuneServer(j)
	}
	if j.TLS {
		options = append(options, grpc.Creds(must(credentials.NewServerTLSFromFile(j.Certificate, j.Key))))
	}
	server := grpc.NewServer(options...)
	pb.RegisterBenchServer(server, service)
	if j.Many != nil {
		registerMany(server, readJSON[[]exchange](j.Many.Exchanges))
	}
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	check(server.Serve(listener))
}
