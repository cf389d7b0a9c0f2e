package main

import (
	"context"
	"crypto/hmac"
	cryptorand "crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"pipit.test/bench/pb"
)

// rawCodec sends an encoded request and drops replies, which makes the load cheap.
type rawCodec struct{ request mem.SliceBuffer }

func (rawCodec) Name() string                           { return "proto" }
func (c rawCodec) Marshal(any) (mem.BufferSlice, error) { return mem.BufferSlice{c.request}, nil }
func (rawCodec) Unmarshal(mem.BufferSlice, any) error   { return nil }

// connect opens all connections before the load starts.
func connect(j job) (connections []*grpc.ClientConn) {
	security := insecure.NewCredentials()
	if j.TLS {
		security = must(credentials.NewClientTLSFromFile(j.Certificate, ""))
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for range j.Connections {
		c := must(grpc.NewClient(fmt.Sprint("passthrough:///127.0.0.1:", j.Ports[0]), grpc.WithTransportCredentials(security)))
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

func messagesOf(j job) (request, reply proto.Message) {
	query := &pb.Query{Count: int32(j.Count)}
	switch j.Method {
	case "List":
		return query, &pb.Page{}
	case "Watch":
		return query, &pb.Record{}
	case "Download":
		return query, &pb.Blob{}
	case "Bulk":
		return &pb.Blob{Data: make([]byte, j.Count)}, &pb.Blob{}
	}
	return &pb.Small{Profile: &pb.Profile{
		Name: "Ada L.", Score: 3.25, Weight: 61.5, Active: true, Age: 36, Serial: 123456789012,
		Contact: &pb.Profile_Nick{Nick: "countes"},
		Items:   []*pb.Item{{Name: "First notes", Kind: pb.Kind_BOOK}, {Name: "Punch cards", Kind: pb.Kind_TOOL}},
	}}, &pb.Small{}
}

// newCaller returns a function that makes one call of the job.
func newCaller(j job) func(*grpc.ClientConn) error {
	path := "/bench.Bench/" + j.Method
	request, reply := messagesOf(j)
	newReply := func() any { return reply.ProtoReflect().New().Interface() }
	var options []grpc.CallOption
	if !j.Decode {
		options = append(options, grpc.ForceCodecV2(rawCodec{must(proto.Marshal(request))}))
		newReply = func() any { return reply }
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
	return func(connection *grpc.ClientConn) error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if j.Users > 0 {
			a, b, c := rand.Uint64(), rand.Uint64(), rand.Uint64()
			ctx = metadata.AppendToOutgoingContext(ctx,
				"authorization", tokens[rand.IntN(j.Users)],
				"x-request-id", fmt.Sprintf("%016x%016x", c, a),
				"traceparent", fmt.Sprintf("00-%016x%016x-%016x-01", a, b, c))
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
