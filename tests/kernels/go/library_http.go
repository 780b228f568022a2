//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"strings"
	"time"
)

func newWebServer(hasArrived, hasLeft chan struct{}) *http.Server {
	routes := http.NewServeMux()
	routes.Handle("/", http.FileServer(http.Dir(".")))
	routes.HandleFunc("/count", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, must(io.Copy(io.Discard, r.Body))) })
	routes.HandleFunc("/hang", func(_ http.ResponseWriter, r *http.Request) {
		close(hasArrived)
		<-r.Context().Done()
		close(hasLeft)
	})
	return &http.Server{Handler: routes, ErrorLog: log.New(io.Discard, "", 0)}
}

func body(response *http.Response, err error) string {
	defer must(response, err).Body.Close()
	return fmt.Sprint(response.Proto, " ", response.Status, " ", string(must(io.ReadAll(response.Body))))
}

func useWebServer(p *probe, client *http.Client, scheme string, serve func(*http.Server, net.Listener) error) {
	write("large", strings.Repeat("x", 300_000))
	hasArrived, hasLeft := make(chan struct{}), make(chan struct{})
	web, listener := newWebServer(hasArrived, hasLeft), must(net.Listen("tcp", "127.0.0.1:0"))
	url, ended := scheme+listener.Addr().String(), make(chan error)
	go func() { ended <- serve(web, listener) }()
	p.see("files", len(body(client.Get(url+"/large"))), body(client.Get(url+"/missing")))
	p.see("upload", body(client.Post(url+"/count", "text/plain", strings.NewReader(strings.Repeat("x", 2<<20)))))

	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-hasArrived
		cancel()
	}()
	_, err := client.Do(must(http.NewRequestWithContext(ctx, http.MethodGet, url+"/hang", nil)))
	<-hasLeft
	p.see("cancel", errors.Is(err, context.Canceled))
	if scheme == "https://" {
		p.see("an unknown authority", errors.As(errorOf(http.Get(url)), new(*tls.CertificateVerificationError)))
	}
	client.CloseIdleConnections()
	p.see("shut down", web.Close(), <-ended, errorOf(http.Get(url)))
}

func plainHTTP(p *probe) { useWebServer(p, new(http.Client), "http://", (*http.Server).Serve) }

func secureHTTP(p *probe) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	certificate, roots := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)), x509.NewCertPool()
	roots.AddCert(must(x509.ParseCertificate(certificate)))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
	useWebServer(p, client, "https://", func(web *http.Server, listener net.Listener) error {
		web.TLSConfig = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}}}
		return web.ServeTLS(listener, "", "")
	})
}
