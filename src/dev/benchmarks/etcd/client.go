// A closed-loop write load from Go: etcd's own client (clientv3), or net/http for the reference
// node. Once per second it prints [Unix time in milliseconds, acknowledged writes].
package main

import (
	"context"
	"encoding/hex"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

type writeFunc func(ctx context.Context, key, value string) error

// All goroutines share one gRPC connection.
func connectToEtcd(url string) writeFunc {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{url}})
	if err != nil {
		log.Fatal(err)
	}
	return func(ctx context.Context, key, value string) error {
		_, err := client.Put(ctx, key, value)
		return err
	}
}

// Each write in flight has its own HTTP/1.1 connection.
func connectToReferenceNode(url string, connections int) writeFunc {
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections}}
	return func(ctx context.Context, key, value string) error {
		body := strings.NewReader(`{"value":"` + value + `"}`)
		request, err := http.NewRequestWithContext(ctx, "PUT", url+"/kv/"+key, body)
		if err != nil {
			return err
		}
		request.Header.Set("Content-Type", "application/json")
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if _, err := io.Copy(io.Discard, response.Body); err != nil {
			return err
		}
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %d", response.StatusCode)
		}
		return nil
	}
}

func main() {
	store := flag.String("store", "etcd", "etcd or raft")
	url := flag.String("url", "", "the URL of the leader")
	clients := flag.Int("clients", 64, "the number of writes in flight")
	keys := flag.Int("keys", 1000, "the number of keys")
	valueBytes := flag.Int("value-bytes", 100, "the size of each value")
	seconds := flag.Int("seconds", 10, "the duration of the load")
	flag.Parse()

	var write writeFunc
	if *store == "etcd" {
		write = connectToEtcd(*url)
	} else {
		write = connectToReferenceNode(*url, *clients)
	}
	var completed int64
	report := func() { fmt.Printf("[%d,%d]\n", time.Now().UnixMilli(), atomic.LoadInt64(&completed)) }
	report()
	for i := 0; i < *clients; i++ {
		go func(random *rand.Rand) {
			bytes := make([]byte, *valueBytes/2)
			for {
				random.Read(bytes)
				key := fmt.Sprintf("go-client-%020d", random.Intn(*keys))
				ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
				if err := write(ctx, key, hex.EncodeToString(bytes)); err != nil {
					log.Fatal(err)
				}
				cancel()
				atomic.AddInt64(&completed, 1)
			}
		}(rand.New(rand.NewSource(time.Now().UnixNano())))
	}
	ticker := time.NewTicker(time.Second)
	for i := 0; i < *seconds; i++ {
		<-ticker.C
		report()
	}
}
