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
	order := &Order{Count: 3, Status: OrderStatus_ORDER_STATUS_OPEN}
	order.CreatedAt = timestamppb.New(time.UnixMilli(1700000000123))
	for _, order.Id = range []int64{0, math.MaxInt64 - 1} {
		reply := must(shop.Next(ctx, order))
		fmt.Println(reply.Id, reply.CreatedAt.AsTime().UnixMilli(), reply.Status, reply.Note != nil)
	}
	stream, count := must(shop.Repeat(ctx, order)), 0
	for _, err := stream.Recv(); err == nil; _, err = stream.Recv() {
		count++
	}
	fmt.Println(count)
	order.Count = 0
	_, err := shop.Next(ctx, order)
	fmt.Println(int(status.Code(err)), status.Convert(err).Message())
}
