package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	opCreate, opGetData, opSetData, opClose = 1, 4, 5, -11

	nodeExists = -110
)

type session struct {
	socket net.Conn
	in     *bufio.Reader
	xid    int
}

// Each field is an int, a text with its length, or a flag.
func (s *session) exchange(fields ...any) []byte {
	frame := make([]byte, 4, 256)
	for _, one := range fields {
		switch value := one.(type) {
		case int:
			frame = binary.BigEndian.AppendUint32(frame, uint32(value))
		case string:
			frame = append(binary.BigEndian.AppendUint32(frame, uint32(len(value))), value...)
		case byte:
			frame = append(frame, value)
		}
	}
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	_, err := s.socket.Write(frame)
	check(err)
	_, err = io.ReadFull(s.in, frame[:4])
	check(err)
	reply := make([]byte, binary.BigEndian.Uint32(frame))
	_, err = io.ReadFull(s.in, reply)
	check(err)
	return reply
}

func (s *session) call(fields ...any) {
	s.xid++
	code := int32(binary.BigEndian.Uint32(s.exchange(append([]any{s.xid}, fields...)...)[12:]))
	if code != 0 && code != nodeExists {
		log.Fatal("a request failed with ", code)
	}
}

// Each client has a session, a znode, and one request in flight.
func znodeThroughput(writes bool, servers []string, span time.Duration, clients int, value []byte) {
	var sessions []*session
	for i := range clients {
		socket := connect(servers[i%len(servers)], "zookeeper")
		s := &session{socket: socket, in: bufio.NewReader(socket)}
		s.exchange(0, 0, 0, 30000, 0, 0, string(make([]byte, 16)), byte(0))
		for _, path := range []string{strings.TrimSuffix(keyPrefix, "/"), fmt.Sprint(keyPrefix, i)} {
			s.call(opCreate, path, string(value), 1, 31, "world", "anyone", 0)
		}
		sessions = append(sessions, s)
	}
	var group sync.WaitGroup
	var done atomic.Int64
	began := time.Now()
	for i, s := range sessions {
		request := []any{opGetData, fmt.Sprint(keyPrefix, i), byte(0)}
		if writes {
			request = []any{opSetData, fmt.Sprint(keyPrefix, i), string(value), -1}
		}
		group.Add(1)
		go func() {
			defer group.Done()
			for ; time.Since(began) < span; done.Add(1) {
				s.call(request...)
			}
		}()
	}
	group.Wait()
	fmt.Printf(`{"requests": %d, "per_second": %.0f}`+"\n", done.Load(), float64(done.Load())/time.Since(began).Seconds())
	for _, s := range sessions {
		s.call(opClose)
	}
}
