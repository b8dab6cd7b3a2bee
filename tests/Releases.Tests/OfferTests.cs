using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Whatever the last release has offered is still there, unless it is <see cref="Withdrawn"/>.</summary>
public sealed class OfferTests
{
    private static readonly Lazy<Dictionary<string, Offers>> OfServer =
        new(static () => ServerOffers.Of(SourceTree.Hexad, SourceTree.Root));

    [Theory, Trait("stage", "smoke")]
    [InlineData("commands.txt")]
    [InlineData("options.txt")]
    [InlineData("info.txt")]
    [InlineData("http.txt")]
    public void A_server_offers_all_that_is_in_the_list(string list) => AssertNoneMissing(list, OfServer.Value[list].MissingOf);

    [Fact]
    public void The_help_names_every_program_and_flag() => AssertNoneMissing(Flags.HelpList, Flags.InHelp(SourceTree.Hexad).MissingOf);

    [Fact]
    public void Every_command_line_is_accepted() => AssertNoneMissing(
        Flags.CommandLineList, static file => File.ReadLines(file).Where(static line => Flags.Run(SourceTree.Hexad, line).Code != 0));

    [Fact]
    public void The_packages_have_every_public_type_and_member()
    {
        string[] api = [.. PublicApi.Of(SourceTree.Root)];
        AssertNoneMissing(PublicApi.List, file => File.ReadLines(file).Except(api));
    }

    private static void AssertNoneMissing(string list, Func<string, IEnumerable<string>> missingOf)
    {
        string file = Release.Last.PathTo(list);
        Assert.NotEmpty(File.ReadLines(file));
        string[] missing = [.. missingOf(file).Select(name => $"{list} {name}")];
        string[] withdrawn = [.. Withdrawn.All.SelectMany(static it => it.Offers).Where(name => name.Split(' ')[0] == list)];
        Assert.True(missing.ToHashSet().SetEquals(withdrawn),
            $"Missing:\n{string.Join('\n', missing)}\nListed as withdrawn:\n{string.Join('\n', withdrawn)}");
    }
}
