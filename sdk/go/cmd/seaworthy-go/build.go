//go:build go1.27

package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"

	"seaworthy/go/internal/overlay"
)

var buildCommand = command{
	name:    "build",
	summary: "Build a Go program with the deterministic runtime",
	help: `[OPTIONS] [PACKAGE]

Arguments:
  [PACKAGE]  The main package to build [default: .]

Options:
  -o <FILE>           Write the program to this file [default: like go build]
  --tags <A,B>        Build tags to set in addition to "seaworthy"
  --shared <PACKAGE>  Initialize this package only once, and share its variables
                      between all nodes; takes an import path or PATH/...
  -q                  Do not warn about shared package variables`,
	run: runBuild,
}

func runBuild(arguments []string) error {
	var build overlay.Build
	flags := flag.NewFlagSet("build", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.StringVar(&build.Output, "o", "", "")
	tags, isQuiet := flags.String("tags", "", ""), flags.Bool("q", false, "")
	flags.Func("shared", "", func(path string) error {
		build.Shared = append(build.Shared, path)
		return nil
	})
	err := flags.Parse(arguments)
	build.Package = cmp.Or(flags.Arg(0), ".")
	if err == nil && flags.NArg() > 0 {
		err = flags.Parse(flags.Args()[1:])
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		return err
	case err != nil:
		return usageError(err.Error())
	case flags.NArg() > 0:
		return usageError(fmt.Sprintf("unexpected argument %q: name one package", flags.Arg(0)))
	case strings.HasSuffix(build.Package, ".go"):
		return usageError("name the folder of the package, not its files")
	}
	build.Flags = []string{"-tags=seaworthy," + *tags}
	shared, err := build.Run()
	if err == nil && !*isQuiet {
		warnOfSharedVariables(shared)
	}
	return err
}

func warnOfSharedVariables(shared []string) {
	if len(shared) > 0 {
		fmt.Fprintln(os.Stderr, "warning: all nodes share the package variables of", strings.Join(shared, ", "))
	}
}
