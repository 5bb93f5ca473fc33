package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// A task may write only in its namespace.
var keyPrefix = os.Getenv("LOAD_PREFIX")

// An address that begins with "task://" is a coordinator's. A task of a secure cluster then does
// by itself what its node's relay would do: TLS, and a line with its token.
func connect(address, protocol string) net.Conn {
	address, isDirect := strings.CutPrefix(address, "task://")
	if !isDirect {
		socket, err := net.Dial("tcp", address)
		check(err)
		return socket
	}
	identity := os.Getenv("SYNOD_IDENTITY_FILE")
	token, err := os.ReadFile(identity)
	check(err)
	authority, err := os.ReadFile(filepath.Join(filepath.Dir(identity), "authority.pem"))
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	socket, err := tls.Dial("tcp", address, &tls.Config{RootCAs: roots})
	check(err)
	_, err = fmt.Fprintf(socket, "task %s %s\n", protocol, strings.TrimSpace(string(token)))
	check(err)
	return socket
}
