package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/timestamppb"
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
	if metadata.ValueFromIncomingContext(ctx, "x-request-id") == nil {
		return nil, errors.New("the request id is missing")
	}
	runtime.Gosched()
	return request, nil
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
	service := &bench{chunks: []*pb.Blob{{Data: bytes.Repeat([]byte{7}, 65536)}}}
	for i := range 100 {
		service.records = append(service.records, &pb.Record{
			Id:       fmt.Sprintf("rec-%012d", i*7919),
			Title:    fmt.Sprintf("A title of the record %d", i),
			Quantity: int32(i + 1),
			Created:  &timestamppb.Timestamp{Seconds: 1_700_000_000 + int64(i), Nanos: 123_000_000},
			Labels:   map[string]string{"region": "eu-west-1", "tier": "standard"},
		})
	}
	var options []grpc.ServerOption
	if j.TLS {
		options = append(options, grpc.Creds(must(credentials.NewServerTLSFromFile(j.Certificate, j.Key))))
	}
	server := grpc.NewServer(options...)
	pb.RegisterBenchServer(server, service)
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	check(server.Serve(listener))
}
