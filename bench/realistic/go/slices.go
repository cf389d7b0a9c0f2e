package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

type slice struct{ Calls, Rate int }

func runSlices(j job) {
	connections, call := connect(j), newCaller(j)
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var r slice
		check(json.Unmarshal(lines.Bytes(), &r))
		var failure atomic.Value
		failure.Store("")
		callOn := func(worker int) {
			if err := call(connections[worker%len(connections)]); err != nil {
				failure.Store(err.Error())
			}
		}
		if r.Rate > 0 {
			callAtRate(j.InFlight, r, callOn)
		} else {
			callAtFullSpeed(j.InFlight, r, callOn)
		}
		check(json.NewEncoder(os.Stdout).Encode(map[string]any{"failure": failure.Load()}))
	}
}

func callAtFullSpeed(workers int, r slice, call func(worker int)) {
	var running sync.WaitGroup
	var started atomic.Int64
	for worker := range workers {
		running.Go(func() {
			for int(started.Add(1)) <= r.Calls {
				call(worker)
			}
		})
	}
	running.Wait()
}

// callAtRate gives each worker one call at a time, so that a machine which falls behind does not batch them.
func callAtRate(workers int, r slice, call func(worker int)) {
	var running sync.WaitGroup
	queues := make([]chan int, workers)
	for worker := range queues {
		queues[worker] = make(chan int, r.Calls)
		running.Go(func() {
			for range queues[worker] {
				call(worker)
			}
		})
	}
	start := time.Now()
	for index := range r.Calls {
		// Go's timers round up to a millisecond, and would send calls in pairs.
		due := start.Add(time.Duration(index) * time.Second / time.Duration(r.Rate))
		for left := time.Until(due); left > 0; left = time.Until(due) {
			span := syscall.NsecToTimespec(int64(left))
			syscall.Nanosleep(&span, nil)
		}
		queues[index%workers] <- index
		runtime.Gosched()
	}
	for _, queue := range queues {
		close(queue)
	}
	running.Wait()
}
