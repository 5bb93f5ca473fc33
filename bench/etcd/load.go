// Load for etcd's gRPC API. It writes HTTP/2 frames itself: a full gRPC client needs more CPU than
// the servers that it measures.
//
//	load put|get|watch|gap|range|delete HOST:PORT,... SECONDS CLIENTS VALUE_BYTES [REQUESTS_MAX]
//
// The loads zk-set and zk-get take the same arguments, and use ZooKeeper's protocol. It prints one JSON object.
package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	frameData, frameHeaders, frameReset, frameSettings, framePing, frameWindow = 0, 1, 3, 4, 6, 8

	endStream, endHeaders, acknowledged = 1, 4, 1
	frameSizeMax                        = 16384
	clientsPerConnection                = 16
)

type connection struct {
	socket net.Conn
	in     *bufio.Reader
	out    *bufio.Writer
	next   uint32
	unread uint32
	window int
	data   []byte       // of the last frame with data
	queued []queuedData // waits for the connection's window; a request fits into its stream's
}

type queuedData struct {
	stream uint32
	flags  byte
	data   []byte
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func dial(address string) *connection {
	socket := connect(address, "etcd")
	c := &connection{socket: socket, in: bufio.NewReaderSize(socket, 32<<10), out: bufio.NewWriterSize(socket, 32<<10),
		next: 1, window: 65535}
	c.out.WriteString("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
	c.frame(frameSettings, 0, 0, []byte{0, 4, 0x40, 0, 0, 0}) // a window of 1 GiB for each stream
	c.frame(frameWindow, 0, 0, []byte{0x40, 0, 0, 0})
	return c
}

func (c *connection) frame(kind, flags byte, stream uint32, payload []byte) {
	size := len(payload)
	c.out.Write(binary.BigEndian.AppendUint32([]byte{byte(size >> 16), byte(size >> 8), byte(size), kind, flags}, stream))
	c.out.Write(payload)
}

func (c *connection) sendQueued() {
	for len(c.queued) > 0 && len(c.queued[0].data) <= c.window {
		c.frame(frameData, c.queued[0].flags, c.queued[0].stream, c.queued[0].data)
		c.window -= len(c.queued[0].data)
		c.queued = c.queued[1:]
	}
}

// A connection calls one method only, so that its headers are indexed after the first call.
func (c *connection) call(method string, message []byte, flags byte) uint32 {
	block := []byte{0x83, 0x86, 0xc1, 0xc0, 0xbf, 0xbe}
	if c.next == 1 {
		block = block[:2]
		for _, field := range [][2]string{{":path", "/etcdserverpb." + method}, {":authority", "etcd"},
			{"content-type", "application/grpc"}, {"te", "trailers"}} {
			block = append(append(block, 0x40, byte(len(field[0]))), field[0]...)
			block = append(append(block, byte(len(field[1]))), field[1]...)
		}
	}
	stream := c.next
	c.next += 2
	c.frame(frameHeaders, endHeaders, stream, block)
	body := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	for ; len(body) > frameSizeMax; body = body[frameSizeMax:] {
		c.queued = append(c.queued, queuedData{stream, 0, body[:frameSizeMax]})
	}
	c.queued = append(c.queued, queuedData{stream, flags, body})
	c.sendQueued()
	return stream
}

// The next frame with data, or that ends a call. A call that ends without data has failed.
func (c *connection) receive() (stream uint32, hasData bool, err error) {
	for {
		if c.in.Buffered() == 0 {
			c.out.Flush()
		}
		var head [9]byte
		if _, err = io.ReadFull(c.in, head[:]); err != nil {
			return
		}
		payload := make([]byte, int(head[0])<<16|int(head[1])<<8|int(head[2]))
		if _, err = io.ReadFull(c.in, payload); err != nil {
			return
		}
		kind, flags := head[3], head[4]
		stream = binary.BigEndian.Uint32(head[5:])
		switch {
		case kind == frameData:
			c.data = payload
			if c.unread += uint32(len(payload)); c.unread > 1<<28 {
				c.frame(frameWindow, 0, 0, binary.BigEndian.AppendUint32(nil, c.unread))
				c.unread = 0
			}
			return stream, true, nil
		case kind == frameReset || kind == frameHeaders && flags&endStream != 0:
			return stream, false, nil
		case kind == frameWindow && stream == 0:
			c.window += int(binary.BigEndian.Uint32(payload))
			c.sendQueued()
		case kind == frameSettings && flags == 0:
			c.frame(frameSettings, acknowledged, 0, nil)
		case kind == framePing && flags == 0:
			c.frame(framePing, acknowledged, 0, payload)
		}
	}
}

// One call at a time.
func (c *connection) succeeds(method string, message []byte) (answered bool) {
	c.call(method, message, endStream)
	for {
		_, hasData, err := c.receive()
		if err != nil || !hasData {
			return answered && err == nil
		}
		answered = true
	}
}

func field(number byte, value []byte) []byte {
	return append(binary.AppendUvarint([]byte{number<<3 | 2}, uint64(len(value))), value...)
}

func putRequest(key string, value []byte) []byte {
	return append(field(1, []byte(key)), field(2, value)...)
}

func milliseconds(sorted []time.Duration, percent int) float64 {
	return sorted[(len(sorted)-1)*percent/100].Seconds() * 1000
}

func throughput(method string, request func(int64) []byte, servers []string, span time.Duration, clients int, most int64) {
	var group sync.WaitGroup
	var lock sync.Mutex
	var sent atomic.Int64
	var all []time.Duration
	began := time.Now()
	for i := 0; i*clientsPerConnection < clients; i++ {
		c := dial(servers[i%len(servers)])
		group.Add(1)
		go func() {
			defer group.Done()
			pending, answered := map[uint32]time.Time{}, map[uint32]bool{}
			var took []time.Duration
			for {
				for len(pending) < min(clients, clientsPerConnection) && time.Since(began) < span && sent.Load() < most {
					pending[c.call(method, request(sent.Add(1)), endStream)] = time.Now()
				}
				if len(pending) == 0 {
					break
				}
				stream, hasData, err := c.receive()
				check(err)
				if hasData {
					answered[stream] = true
				} else if since, known := pending[stream]; known {
					if !answered[stream] {
						log.Fatal(method, " failed")
					}
					took = append(took, time.Since(since))
					delete(pending, stream)
					delete(answered, stream)
				}
			}
			lock.Lock()
			defer lock.Unlock()
			all = append(all, took...)
		}()
	}
	group.Wait()
	slices.Sort(all)
	fmt.Printf(`{"requests": %d, "per_second": %.0f, "p99_ms": %.2f}`+"\n", len(all),
		float64(len(all))/time.Since(began).Seconds(), milliseconds(all, 99))
}

// From sending a put until the last watcher, each on its own connection, has the event.
func fanOut(servers []string, watchers int, value []byte) {
	var heard sync.WaitGroup
	heard.Add(watchers)
	for i := range watchers {
		c := dial(servers[i%len(servers)])
		c.call("Watch/Watch", field(1, field(1, []byte("watched"))), 0)
		go func() {
			for {
				_, hasData, err := c.receive()
				if check(err); !hasData {
					log.Fatal("a watch ended")
				}
				heard.Done()
			}
		}()
	}
	heard.Wait()
	writer := dial(servers[0])
	var took []time.Duration
	for range 21 {
		time.Sleep(100 * time.Millisecond)
		heard.Add(watchers)
		began := time.Now()
		if !writer.succeeds("KV/Put", putRequest("watched", value)) {
			log.Fatal("the put failed")
		}
		heard.Wait()
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	fmt.Printf(`{"median_ms": %.2f}`+"\n", milliseconds(took, 50))
}

// The longest time without an acknowledged write, of a client that gives up each after 100 ms.
func gap(server string, span time.Duration, value []byte) {
	c := dial(server)
	var longest time.Duration
	began := time.Now()
	last := began
	for time.Since(began) < span {
		check(c.socket.SetDeadline(time.Now().Add(100 * time.Millisecond)))
		if c.succeeds("KV/Put", putRequest("gap", value)) {
			longest, last = max(longest, time.Since(last)), time.Now()
		} else {
			c.socket.Close()
			c = dial(server)
		}
	}
	fmt.Printf(`{"gap_ms": %.1f}`+"\n", max(longest, time.Since(last)).Seconds()*1000)
}

// Reads one message of a stream, however large, and returns its size.
func (c *connection) skipMessage() int {
	var head []byte
	for size, read := -1, 0; ; {
		_, hasData, err := c.receive()
		if check(err); !hasData {
			log.Fatal("a call ended before its message did")
		}
		if read += len(c.data); size < 0 {
			if head = append(head, c.data...); len(head) >= 5 {
				size = int(binary.BigEndian.Uint32(head[1:]))
			}
		}
		if size >= 0 && read >= size+5 {
			return size
		}
	}
}

func allKeys() []byte {
	return append(field(1, []byte("key/")), field(2, []byte("key0"))...)
}

// One delete of all keys, until half of the watchers have read its events with their previous
// values. The other half reads nothing.
func deleteAll(server string, watchers int) {
	var heard sync.WaitGroup
	var silent []*connection
	for i := range watchers {
		c := dial(server)
		c.call("Watch/Watch", field(1, append(allKeys(), 6<<3, 1)), 0)
		c.skipMessage()
		if i%2 == 1 {
			silent = append(silent, c)
			continue
		}
		heard.Add(1)
		go func() {
			defer heard.Done()
			c.skipMessage()
		}()
	}
	began := time.Now()
	// As in etcd, a delete that takes more than 7 s is answered with a timeout, and is completed.
	answered := dial(server).succeeds("KV/DeleteRange", allKeys())
	heard.Wait()
	fmt.Printf(`{"answered": %t, "silent": %d, "seconds": %.1f}`+"\n", answered, len(silent), time.Since(began).Seconds())
}

func main() {
	numbers := []int{0, 0, 0, 1 << 62}
	for i, word := range os.Args[3:] {
		var err error
		numbers[i], err = strconv.Atoi(word)
		check(err)
	}
	servers, span, value := strings.Split(os.Args[2], ","), time.Duration(numbers[0])*time.Second, make([]byte, numbers[2])
	for i := range value {
		value[i] = byte(uint32(i) * uint32(i) * 2654435761 >> 24)
	}
	switch os.Args[1] {
	case "put":
		throughput("KV/Put", func(n int64) []byte { return putRequest(fmt.Sprint(keyPrefix, "key/", n), value) },
			servers, span, numbers[1], int64(numbers[3]))
	case "get":
		throughput("KV/Range", func(n int64) []byte { return field(1, fmt.Append(nil, keyPrefix, "key/", n%1000+1)) },
			servers, span, numbers[1], int64(numbers[3]))
	case "zk-set", "zk-get":
		znodeThroughput(os.Args[1] == "zk-set", servers, span, numbers[1], value)
	case "watch":
		fanOut(servers, numbers[1], value)
	case "gap":
		gap(servers[0], span, value)
	case "range":
		c := dial(servers[0])
		c.call("KV/Range", allKeys(), endStream)
		fmt.Printf(`{"bytes": %d}`+"\n", c.skipMessage())
	case "delete":
		deleteAll(servers[0], numbers[1])
	default:
		log.Fatal("unknown load ", os.Args[1])
	}
}
