package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	shop := NewShopClient(must(grpc.NewClient(os.Args[1], grpc.WithTransportCredentials(insecure.NewCredentials()))))
	order := &Order{Count: proto.Int64(3), Status: OrderStatus_ORDER_STATUS_OPEN.Enum()}
	order.CreatedAt = timestamppb.New(time.UnixMilli(1700000000123))
	for _, id := range []int64{0, math.MaxInt64 - 1} {
		order.Id = proto.Int64(id)
		reply := must(shop.Next(ctx, order))
		fmt.Println(reply.GetId(), reply.CreatedAt.AsTime().UnixMilli(), reply.GetStatus(), reply.Note != nil)
	}
	stream, count := must(shop.Repeat(ctx, order)), 0
	for _, err := stream.Recv(); err == nil; _, err = stream.Recv() {
		count++
	}
	fmt.Println(count)
	order.Count = proto.Int64(0)
	_, err := shop.Next(ctx, order)
	fmt.Println(int(status.Code(err)), status.Convert(err).Message())
}
