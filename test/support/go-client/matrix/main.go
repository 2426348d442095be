// Runs many clients of one cluster through one fault, and prints what each of them saw.
//
// The argument is a plan in JSON. The program prints "ready" when every client has opened its
// streams at the first member. It then runs the commands on its input, and echoes each when it is
// done. When the input closes, it prints one report for each client, in JSON.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
	"time"
)

// How long the clients may take to complete their work once the cluster has recovered.
const completionTimeout = 30 * time.Second

type plan struct {
	// Of all keys.
	Prefix string
	// The TLS endpoints. The first member is the one that fails.
	Members                   []string
	CAFile, CertFile, KeyFile string
	EnablesAuth               bool
	// In seconds.
	SessionTTL int
	Clients    []options
}

func main() {
	var p plan
	check(json.Unmarshal([]byte(os.Args[1]), &p))
	s := newScene(p)
	clients := make([]*client, len(p.Clients))
	var starting sync.WaitGroup
	for at, o := range p.Clients {
		starting.Go(func() {
			clients[at] = startClient(s, o, fmt.Sprintf("%s%d/", p.Prefix, at))
		})
	}
	starting.Wait()
	fmt.Println("ready")

	commands := map[string]func(){
		"begin":           s.begin,
		"compact-applied": s.compactApplied,
		"compact-head":    s.compactHead,
		"fill":            s.fill,
		"end":             s.end,
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		commands[input.Text()]()
		fmt.Println(input.Text())
	}

	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	for _, c := range clients {
		check(json.NewEncoder(os.Stdout).Encode(c.finish(ctx)))
	}
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
