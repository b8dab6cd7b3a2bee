using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Whatever a release has offered is still there.</summary>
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
    public void Every_command_line_is_accepted()
    {
        Dictionary<string, Outcome> outcomes = Release.All
            .SelectMany(static release => File.ReadLines(release.PathTo(Flags.CommandLineList)))
            .Distinct().ToDictionary(static line => line, static line => Flags.Run(SourceTree.Hexad, line));
        AssertNoneMissing(Flags.CommandLineList, file => File.ReadLines(file).Where(line => outcomes[line].Code != 0));
    }

    [Fact]
    public void The_packages_have_every_public_type_and_member()
    {
        string[] api = [.. PublicApi.Of(SourceTree.Root)];
        AssertNoneMissing(PublicApi.List, file => File.ReadLines(file).Except(api));
    }

    private static void AssertNoneMissing(string list, Func<string, IEnumerable<string>> missingOf)
    {
        Assert.Contains(Release.All, release => File.ReadLines(release.PathTo(list)).Any());
        string[] missing =
            [.. Release.All.SelectMany(release => missingOf(release.PathTo(list)).Select(name => $"{release.Name}: {name}"))];
        Assert.True(missing.Length == 0, $"Missing of {list}:\n{string.Join('\n', missing)}");
    }
}
