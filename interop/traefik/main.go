// Traefik's own providers, without Traefik around them: prints each configuration that they make, as a line of JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	ptypes "github.com/traefik/paerser/types"
	"github.com/traefik/traefik/v2/pkg/config/dynamic"
	"github.com/traefik/traefik/v2/pkg/provider"
	"github.com/traefik/traefik/v2/pkg/provider/consulcatalog"
	"github.com/traefik/traefik/v2/pkg/provider/marathon"
	"github.com/traefik/traefik/v2/pkg/safe"
)

func made(kind, address string) provider.Provider {
	if kind == "marathon" {
		one := &marathon.Provider{}
		one.SetDefaults()
		one.Endpoint = "http://" + address
		one.RespectReadinessChecks = true // it heeds no health checks
		return one
	}
	builder := consulcatalog.ProviderBuilder{}
	builder.SetDefaults()
	builder.Endpoint.Address = address
	builder.RefreshInterval = ptypes.Duration(time.Second)
	builder.Watch = true
	return builder.BuildProviders()[0]
}

func main() {
	one := made(os.Args[1], os.Args[2])
	if err := one.Init(); err != nil {
		panic(err)
	}
	messages := make(chan dynamic.Message)
	go func() {
		if err := one.Provide(messages, safe.NewPool(context.Background())); err != nil {
			panic(err)
		}
	}()
	for message := range messages {
		text, _ := json.Marshal(message.Configuration.HTTP)
		fmt.Println(string(text))
	}
}
