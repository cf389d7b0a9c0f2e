package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

type round struct{ Calls, Rate int }

func runRounds(j job) {
	connections, call := connect(j), newCaller(j)
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var r round
		check(json.Unmarshal(lines.Bytes(), &r))
		durations := make([]time.Duration, r.Calls)
		var failure atomic.Value
		failure.Store("")
		timedCall := func(worker, index int) {
			start := time.Now()
			if err := call(connections[worker%len(connections)]); err != nil {
				failure.Store(err.Error())
			}
			durations[index] = time.Since(start)
		}
		if r.Rate > 0 {
			callAtRate(j.InFlight, r, timedCall)
		} else {
			callAtFullSpeed(j.InFlight, r, timedCall)
		}
		slices.Sort(durations)
		p99Ms := durations[r.Calls*99/100].Seconds() * 1000
		check(json.NewEncoder(os.Stdout).Encode(map[string]any{"failure": failure.Load(), "p99Ms": p99Ms}))
	}
}

func callAtFullSpeed(workers int, r round, call func(worker, index int)) {
	var running sync.WaitGroup
	var started atomic.Int64
	for worker := range workers {
		running.Go(func() {
			for count := int(started.Add(1)); count <= r.Calls; count = int(started.Add(1)) {
				call(worker, count-1)
			}
		})
	}
	running.Wait()
}

// callAtRate gives each worker one call at a time, so that a machine which falls behind does not batch them.
func callAtRate(workers int, r round, call func(worker, index int)) {
	var running sync.WaitGroup
	queues := make([]chan int, workers)
	for worker := range queues {
		queues[worker] = make(chan int, r.Calls)
		running.Go(func() {
			for index := range queues[worker] {
				call(worker, index)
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
