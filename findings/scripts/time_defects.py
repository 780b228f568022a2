#!/usr/bin/env python3
"""Times how soon the default search finds each defect of the crash test again, for the crash test's pages."""

import argparse
import re
import sys
from collections import Counter

from rediscovery import SEEDS_PER_SEARCH, defects, median, record, search
from systems import ROOT

# CPU seconds per search.
DEFECT_BUDGET, LONG_BUDGET = 15, 300


def time_defects(options: argparse.Namespace) -> None:
    wanted = [defect for defect in defects(options.built) if re.search(options.only, defect.name)]
    if not wanted:
        sys.exit(f"no defect matches {options.only}")
    for defect in wanted:
        if not (ROOT / defect.command[0]).exists():
            sys.exit(f"{defect.command[0]} is not built; run `findings/scripts/run --install --check`")
    found_in: Counter[str] = Counter()
    missed = []
    for defect in wanted:
        result = median(defect, options.searches, DEFECT_BUDGET)
        print(f"  {defect.name:55} {result.seconds:5.1f} CPU-s  {result.found_in or 'MISSED'}", flush=True)
        if options.record:
            record(defect, result, DEFECT_BUDGET, is_long=False)
        if result.found_in:
            found_in[result.found_in] += 1
        else:
            missed.append(defect)
    found = len(wanted) - len(missed)
    print(f"defects, {DEFECT_BUDGET} s: {found} of {len(wanted)}, in {dict(found_in.most_common())}", flush=True)
    if options.long:
        for defect in missed:
            result = search(defect, options.searches * SEEDS_PER_SEARCH, options.long)
            print(f"  {defect.name:55} {result.seconds:5.1f} CPU-s  {result.found_in or 'MISSED'}", flush=True)
            if options.record:
                record(defect, result, options.long, is_long=True)
            found += result.found_in is not None
        print(f"defects, with one search of {options.long:g} s for each miss: {found} of {len(wanted)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--searches", type=int, default=3, help="searches per bug; the median counts [3]")
    parser.add_argument("--long", type=float, default=LONG_BUDGET, help="CPU seconds for each missed defect [300]")
    parser.add_argument("--only", default="", help="regular expression for the SYSTEM/DEFECT of the crash test")
    parser.add_argument("--record", action="store_true", help="keep the times of the defects for the pages")
    parser.add_argument("--built", default="release", help="the folder below target/ that has the programs [release]")
    options = parser.parse_args()
    if options.searches < 1 or options.long < 0:
        parser.error("--searches must be above 0, and --long at least 0")
    time_defects(options)


if __name__ == "__main__":
    main()
