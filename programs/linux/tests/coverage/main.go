// Uses copies of three packages of the standard library, which count as the program's own.
package main

import (
	"fmt"
	"os"
	"strings"

	"example/csv"
	"example/syntax"
	"example/tabwriter"
)

func main() {
	rows, _ := csv.NewReader(strings.NewReader("a+b*,\"(x|yz){2,3}\"\n[^a-f]\\d,(?i)go(\n")).ReadAll()
	table := tabwriter.NewWriter(os.Stdout, 0, 8, 1, ' ', 0)
	for _, row := range rows {
		for _, pattern := range row {
			parsed, err := syntax.Parse(pattern, syntax.Perl)
			if err != nil {
				fmt.Fprintf(table, "%s\t%v\n", pattern, err)
				continue
			}
			program, _ := syntax.Compile(parsed.Simplify())
			fmt.Fprintf(table, "%s\t%d\n", parsed, len(program.Inst))
		}
	}
	table.Flush()
}
