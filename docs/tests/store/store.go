// Package store has the interface of the reader's server in docs/glue.md.
package store

import "context"

type Client struct{}

func Main() {}

func Dial(address string) (*Client, error) { return &Client{}, nil }

func (*Client) Put(ctx context.Context, key, value string) error { return nil }

func (*Client) Get(ctx context.Context, key string) (string, error) { return "", nil }
