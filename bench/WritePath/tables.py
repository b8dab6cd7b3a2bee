"""Prints the results in Markdown."""
import statistics
from collections.abc import Iterable

import bulk
import latency
import throughput

CONTENDERS = {"hexad": "Hexad", "release": "0.7.0", "always": "Redis", "everysec": "Redis, `everysec`"}
COMPARISONS = {CONTENDERS["release"], "target", "ratio", "holds"}


def figure(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}" if value >= 0.1 else f"{value:.3f}"


def verdict(holds: bool) -> str:
    return "yes" if holds else "**no**"


def markdown(rows: list[list[str]], columns: list[int]) -> str:
    lines = [f"| {' | '.join(row[column] if column < len(row) else '' for column in columns)} |" for row in rows]
    return "\n".join([lines[0], "|---" * len(columns) + "|", *lines[1:]])


def print_table(name: str, head: list[str], rows: Iterable[list[str]]) -> None:
    """The table between the markers is for docs/reference/performance.md, and the one after it for bench/results/features.md."""
    table = [head, *rows]
    compared = [column for column, title in enumerate(head) if title in COMPARISONS]
    figures = [column for column in range(len(head)) if column not in compared]
    print(f"\n<!-- table: writes-{name} -->", markdown(table, figures), "<!-- end -->", sep="\n", flush=True)
    if compared:
        print("", markdown(table, [0, 1, *compared]), sep="\n", flush=True)


def print_latency(variant: str, names: list[str], runs: dict[str, dict[str, list[float]]]) -> None:
    medians = {case: {name: statistics.median(runs[case][name]) for name in names} for case in runs}
    rows = []
    for case, waits in medians.items():
        rows.append([latency.CASES[case].title, *map(figure, waits.values())])
        target = latency.CASES[case].target
        if target and (base := medians.get(target.case or case, {}).get(target.contender)):
            ratio = waits["hexad"] / base
            rows[-1] += [target.text, figure(ratio), verdict(ratio <= target.factor)]
    print_table(f"latency-{variant}", ["ms for a SET", *(CONTENDERS[name] for name in names), "target", "ratio", "holds"], rows)


def print_throughput(variant: str, names: list[str], runs: dict[str, dict[str, list[throughput.Result]]]) -> None:
    others = [name for name in names if name != "always"]
    rates, costs = [], []
    for key, results in runs.items():
        case = throughput.CASES[key]
        medians = {name: throughput.Result(*map(statistics.median, zip(*results[name]))) for name in names}
        shares = {name: medians[name].rate / medians["always"].rate for name in others}
        rates.append([case.title, *map(figure, shares.values()), figure(medians["always"].rate)])
        if case.target:
            rates[-1] += [str(case.target), verdict(shares["hexad"] >= case.target)]
        costs.append([case.title, *(f"{figure(median.cpu_us)}; {figure(median.switches)}" for median in medians.values())])
    head = ["SET, as a share of Redis's rate", *(CONTENDERS[name] for name in others), "Redis, calls a second", "target", "holds"]
    print_table(f"throughput-{variant}", head, rates)
    print_table(f"cpu-{variant}", ["µs of CPU for a SET; context switches", *(CONTENDERS[name] for name in names)], costs)


def print_bulk(megabytes: int, runs: dict[str, list[bulk.Result]]) -> None:
    """Only the time is a median. The other columns cover all runs."""
    rows = []
    for case, results in runs.items():
        seconds, resyncs, copies, excesses = zip(*results)
        cells = figure(statistics.median(seconds)), str(sum(resyncs)), str(min(copies)), figure(max(excesses))
        rows.append([bulk.CASES[case].title, *cells])
    print_table("bulk", [f"a load of {megabytes:,} MB", "seconds", "full resyncs", "fewest copies in sync", "peak MB above the data"], rows)
