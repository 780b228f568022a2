//go:build go1.27

// Command seaworthy-go is `seaworthy go`. The program seaworthy builds and runs it, with these variables:
//
//	SEAWORTHY          the path of that program
//	SEAWORTHY_COMMAND  how the user calls it
//	SEAWORTHY_GO_SDK   the folder of this module
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
)

// A command is the word after `seaworthy go`.
type command struct {
	name, summary string
	// The text after "Usage: seaworthy go NAME ".
	help string
	run  func(arguments []string) error
}

var commands = []command{buildCommand, runCommand, labCommand, maelstromCommand}

// usageError is shown with the usage of its command.
type usageError string

func (e usageError) Error() string { return string(e) }

// The exit code of seaworthy for wrong usage or input. 1 would mean a violation.
const exitUsage = 2

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(exitUsage)
	}
}

func run(arguments []string) error {
	if len(arguments) == 0 {
		return fmt.Errorf("a command is missing\n\n%s", overview())
	}
	if isHelp(arguments[0]) || arguments[0] == "help" {
		fmt.Println(overview())
		return nil
	}
	// The program is built before the simulator reads this option.
	if slices.ContainsFunc(arguments, func(word string) bool { return strings.HasPrefix(word, "--break") }) {
		if err := os.Setenv("SEAWORTHY_BREAK", "1"); err != nil {
			return err
		}
	}
	for _, c := range commands {
		if c.name != arguments[0] {
			continue
		}
		help := fmt.Sprintf("Usage: %s go %s %s", programName(), c.name, c.help)
		err := c.run(arguments[1:])
		if errors.Is(err, flag.ErrHelp) {
			fmt.Printf("%s\n\n%s\n", c.summary, help)
			return nil
		} else if errors.As(err, new(usageError)) {
			return fmt.Errorf("%w\n\n%s", err, help)
		}
		return err
	}
	return fmt.Errorf("unknown command %q\n\n%s", arguments[0], overview())
}

func isHelp(argument string) bool { return argument == "-h" || argument == "--help" }

func programName() string { return cmp.Or(os.Getenv("SEAWORTHY_COMMAND"), "seaworthy") }

func overview() string {
	var text strings.Builder
	fmt.Fprintf(&text, "Usage: %s go <COMMAND>\n\nCommands:", programName())
	for _, c := range commands {
		fmt.Fprintf(&text, "\n  %-10s %s", c.name, c.summary)
	}
	return text.String()
}
