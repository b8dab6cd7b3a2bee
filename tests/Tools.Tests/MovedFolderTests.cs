using System;
using System.IO;
using System.Threading;
using Hexad.Client;
using Hexad.Up;
using Xunit;
using FreePorts = Hexad.Processes.FreePorts;

namespace Hexad.Tools.Tests;

/// <summary>Directories of "hexad up" that have been moved, copied or damaged.</summary>
public sealed class MovedFolderTests : IDisposable
{
    private static readonly LocalNode Node = new("127.0.0.8", FreePorts.TakeWithSentinel(2), 0, true);
    private readonly string _root = Directory.CreateTempSubdirectory("hexad-moved-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("new")]
    [InlineData("old (copy) 'é'")]
    public void A_moved_directory_has_the_configuration_of_one_that_was_created_there(string name)
    {
        var moved = new ClusterFolder(Path.Combine(_root, name));
        moved.Write([Node], 1000, pinSource: false);
        string expected = File.ReadAllText(moved.ConfigFile(Node));
        Directory.Delete(moved.Root, recursive: true);
        new ClusterFolder(Path.Combine(_root, "old")).Write([Node], 1000, pinSource: false);
        Directory.Move(Path.Combine(_root, "old"), moved.Root);

        // The program ends at once: what matters is the file that it was given.
        using var stop = new ManualResetEventSlim();
        Assert.False(new LocalCluster([Node], moved, new ToolConsole(Stream.Null, Stream.Null, Stream.Null)).Start("/bin/true", [], stop));
        Assert.Equal(expected, File.ReadAllText(moved.ConfigFile(Node)));
    }

    [Theory]
    [InlineData("/old", "")]
    [InlineData("/old place", "")]
    [InlineData("/old place", "\"")]
    public void Paths_below_the_old_directory_are_changed_and_others_stay(string old, string quote)
    {
        string Config(string root, string q) => $"""
            dir {q}{root}/{Node.Host}-{Node.Port}{q}
            pidfile {q}{root}/{Node.Host}-{Node.Port}/redis-{Node.Port}.pid{q}
            aclfile {q}{root}/users.acl{q}
            logfile "{old}er/log"
            requirepass "{old}/x"

            """;
        var folder = new ClusterFolder(_root);
        folder.Write([Node], 1000, pinSource: false);
        File.WriteAllText(folder.ConfigFile(Node), Config(old, quote));
        Assert.Equal(old, folder.FormerRoot(Node));
        folder.Adopt(Node);
        Assert.Equal(Config(_root, ""), File.ReadAllText(folder.ConfigFile(Node)));
        Assert.Null(folder.FormerRoot(Node));
    }

    [Theory]
    [InlineData("")]
    [InlineData("127.0.0.1 1 0 master\n127.0.0.2 1 0 repl")]
    public void An_empty_or_cut_file_is_named(string list)
    {
        var folder = new ClusterFolder(_root);
        folder.Write([Node], 1000, pinSource: false);
        File.WriteAllText(Path.Combine(_root, "nodes.txt"), list);
        File.WriteAllText(folder.ConfigFile(Node), "");
        Assert.Contains("nodes.txt is damaged", Assert.Throws<InvalidDataException>(folder.ReadList).Message, StringComparison.Ordinal);
        Assert.EndsWith(".conf is empty.", Assert.Throws<InvalidDataException>(() => folder.Adopt(Node)).Message, StringComparison.Ordinal);
    }
}
