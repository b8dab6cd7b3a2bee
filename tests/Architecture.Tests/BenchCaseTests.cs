using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Bench;
using Hexad.Bench.Harness;
using Hexad.Commands;
using Hexad.Engine;

using Xunit;

using Group = Hexad.Commands.Group;

namespace Hexad.Architecture.Tests;

/// <summary>The benchmark measures every command that applications call.</summary>
public sealed class BenchCaseTests
{
    private static readonly CaseTable Table = new(Repository.Read("bench/Harness/cases.txt"));

    private static readonly HashSet<string> Measured = [.. Table.Cases.SelectMany(static row => row.Calls.Names)
        .SelectMany(static name => (string[])[name.Command, $"{name.Command}|{name.Argument}"])];

    private static IEnumerable<string> Required =>
        from command in CommandTable.Rows.ToArray()
        where command.Group is not (Group.Server or Group.Cluster or Group.Connection)
        from row in command.Subcommands?.Rows.ToArray() ?? [command]
        where !row.FullName.EndsWith("|help", StringComparison.OrdinalIgnoreCase)
        select row.FullName.ToLowerInvariant();

    [Fact]
    public void Every_command_has_a_case_or_a_reason() => Assert.Equal([], Required.Except(Measured).Except(Table.Exempt));

    [Fact]
    public void Only_commands_without_a_case_have_a_reason() => Assert.Equal([], Table.Exempt.Except(Required.Except(Measured)));

    [Fact]
    public void One_word_selects_the_further_cases_of_the_comparison_with_a_release()
    {
        List<BenchCase> untidy = new CaseTable(Repository.Read("bench/Harness/untidy.txt")).Cases;
        Assert.NotEmpty(untidy);
        Assert.Equal(untidy, Table.Cases.Concat(untidy).Where(static row => row.IsNamed("untidy")));
    }

    [Theory]
    [InlineData(6, 1, 6)]
    [InlineData(9, 2, 8)]
    [InlineData(21, 6, 16)]
    public void An_interval_has_the_ranks_of_the_sign_test(int rounds, int low, int high)
    {
        double[] ratios = [.. Enumerable.Range(1, rounds).Reverse().Select(static rank => (double)rank)];
        Assert.Equal(new Interval(low, (rounds + 1) / 2.0, high), Statistics.PairedRatio(ratios, Enumerable.Repeat(1.0, rounds)));
    }

    [Theory]
    [InlineData("$-1\r\n", 1, null)]
    [InlineData("*0\r\n", 1, null)]
    [InlineData(":0\r\n", 1, null)]
    [InlineData("*3\r\n$-1\r\n$1\r\na\r\n$-1\r\n", 1, null)]
    [InlineData("*2\r\n*1\r\n$4\r\n-a\r\n\r\n:0\r\n", 0, null)]
    [InlineData("*2\r\n+OK\r\n-ERR inside\r\n", 0, "ERR inside")]
    public void Errors_and_empty_replies_are_noticed_wherever_the_data_is_split(string reply, int empty, string? error)
    {
        var tally = new ReplyTally();
        foreach (char each in reply) tally.Feed([(byte)each]);
        Assert.Equal((1L, (long)empty, error), (tally.Replies, tally.Empty, tally.Error));
    }
}
