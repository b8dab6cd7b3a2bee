using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Compat.Tests.Differential;
using Hexad.Compat.Tests.Replication;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Commands;

/// <summary>What running servers say of their commands and options, against what Hexad says.</summary>
public sealed class CoverageTests
{
    [Theory]
    [InlineData("redis-8.8")]
    [InlineData("valkey-9.1")]
    public void Every_command_keyword_and_option_of_a_real_server_is_here_or_documented_as_missing(string version)
    {
        using Server real = Server.OfVersion(version), ours = Server.Ours();
        string page = File.ReadAllText(SourceTree.PathTo("docs/reference/compatibility.md"));
        HashSet<string> theirs = Keywords(real);
        Assert.True(theirs.Count > 700);

        // What the nodes of a slot migration say to each other is no interface for clients.
        Assert.Contains("- COMMAND DOCS of CLUSTER SYNCSLOTS, arguments:", page, StringComparison.Ordinal);
        Assert.Equal([], theirs.Except(Keywords(ours)).Where(line => !line.StartsWith("CLUSTER|SYNCSLOTS ", StringComparison.Ordinal)));
        Assert.Equal([], Options(real).Except(Options(ours)).Where(name => !page.Contains($"`{name}`", StringComparison.Ordinal)));
    }

    private static Value Ask(Server server, params string[] call)
    {
        server.Call("PING");
        using var client = new RawClient(server.Port);
        return Value.Parse(client.Call(call));
    }

    private static IEnumerable<string> Options(Server server) => Pairs(Ask(server, "CONFIG", "GET", "*")).Select(pair => pair.Name);

    /// <summary>The name of each command and subcommand, and each of its keywords after that name.</summary>
    private static HashSet<string> Keywords(Server server) => [.. OfCommands(Ask(server, "COMMAND", "DOCS"))];

    private static IEnumerable<string> OfCommands(Value? commands) => Pairs(commands).SelectMany(command =>
        OfArguments(command.Value).Select(keyword => $"{command.Name} {keyword}").Append(command.Name)
            .Concat(OfCommands(command.Value.Field("subcommands")))).Select(line => line.ToUpperInvariant());

    private static IEnumerable<string> OfArguments(Value parent) => (parent.Field("arguments")?.Items ?? []).SelectMany(argument =>
        OfArguments(argument).Append(argument.Field("token")?.Text.Trim('"') ?? "")).Where(keyword => keyword.Length > 0);

    private static IEnumerable<(string Name, Value Value)> Pairs(Value? map) =>
        (map?.Items ?? []).Chunk(2).Select(pair => (pair[0].Text, pair[1]));
}
