package main

import (
	"runtime/debug"

	"google.golang.org/grpc"
)

const (
	// Static windows also turn off the pings that estimate the bandwidth.
	streamWindowBytes     = 4 << 20
	connectionWindowBytes = 16 << 20
	// The size that grpc-go's own benchmarks use, for fewer system calls.
	bufferBytes = 128 << 10
	// Trades memory for CPU time; see https://go.dev/doc/gc-guide.
	gcPercent = 400
)

// tuneServer sets up the garbage collector, and returns the options of a tuned server.
func tuneServer(j job) []grpc.ServerOption {
	debug.SetGCPercent(gcPercent)
	return []grpc.ServerOption{
		// Workers keep their stacks, whereas a new goroutine grows one for each call.
		grpc.NumStreamWorkers(uint32(j.InFlight)),
		grpc.StaticStreamWindowSize(streamWindowBytes),
		grpc.StaticConnWindowSize(connectionWindowBytes),
		grpc.ReadBufferSize(bufferBytes),
		grpc.WriteBufferSize(bufferBytes),
	}
}

// tuneClient does the same for a client.
func tuneClient() []grpc.DialOption {
	debug.SetGCPercent(gcPercent)
	return []grpc.DialOption{
		grpc.WithStaticStreamWindowSize(streamWindowBytes),
		grpc.WithStaticConnWindowSize(connectionWindowBytes),
		grpc.WithReadBufferSize(bufferBytes),
		grpc.WithWriteBufferSize(bufferBytes),
	}
}
