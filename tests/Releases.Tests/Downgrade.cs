using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>
/// Which of today's nodes.conf files a release starts with. A recorded line has the verdict and the form of the file: its kinds of lines,
/// and the names of the fields of a node. Variables are left out, since releases ignore those that they do not know.
/// </summary>
internal static class Downgrade
{
    public const string FileName = "downgrade.txt";
    private const string Config = "0/nodes.conf";

    /// <summary>The file of a node while its cluster is durable, and after that has been switched off.</summary>
    public static (string On, string Off) Files()
    {
        using var workspace = new Workspace(SourceTree.Hexad);
        Endpoint[] nodes = [.. Enumerable.Range(0, 3).Select(i => workspace.Start($"{i}", workspace.Port + i, "--cluster-enabled", "yes"))];
        workspace.Run(["cli", "--cluster", "create", .. nodes.Select(static node => $"{node}"), "--cluster-durable", "--cluster-yes"]);
        string Read() => File.ReadAllText(workspace.PathTo(Config));
        string on = Read();
        workspace.Run("cli", "--cluster", "durability", $"{nodes[0]}", "off", "--cluster-yes");
        Patience.Until(() => FormOf(Read()) != FormOf(on), "nodes.conf has changed its form");
        return (on, Read());
    }

    public static string FormOf(string file) =>
        string.Join(' ', file.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(KindOf).Distinct().Order(StringComparer.Ordinal));

    public static void Record(Release release, string program)
    {
        (string on, string off) = Files();
        IEnumerable<string> lines = ((string[])[on, off]).Select(file => $"{VerdictOf(program, file)} {FormOf(file)}");
        File.WriteAllLines(release.PathTo(FileName), lines);
    }

    private static string KindOf(string line) => line.Split(' ') is [{ Length: 40 }, var address, ..]
        ? $"node({string.Join(',', Regex.Matches(address, @"[\w-]+(?==)").Select(static name => name.Value))})" : line.Split(' ')[0];

    private static string VerdictOf(string program, string file)
    {
        using var workspace = new Workspace(program);
        Directory.CreateDirectory(workspace.PathTo("0"));
        File.WriteAllText(workspace.PathTo(Config), file);
        try
        {
            Endpoint node = workspace.Start("0", workspace.Port, "--cluster-enabled", "yes");
            return file.Contains(node.Require("CLUSTER", "MYID").Text, StringComparison.Ordinal) ? "accepts" : "ignores";
        }
        catch (InvalidOperationException ended) when (ended.Message.Contains("nodes.conf", StringComparison.Ordinal))
        {
            return "refuses";
        }
    }
}
