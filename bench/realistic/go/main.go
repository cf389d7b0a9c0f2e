// grpc-go as a server or a client. The argument and the lines of input and output are described in ../program.ts and ../../support/processes.ts.
package main

import (
	"encoding/json"
	"os"
)

type job struct {
	Ports                                       []int
	Connections, InFlight, Count, Users         int
	Method, Certificate, Key, Records, Requests string
	TLS, Decode, Tuned                          bool
	Many                                        *struct{ Exchanges, Order string }
}

func main() {
	j := job{Connections: 1}
	check(json.Unmarshal([]byte(os.Args[1]), &j))
	if len(j.Ports) == 0 {
		serve(j)
	} else {
		runSlices(j)
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
