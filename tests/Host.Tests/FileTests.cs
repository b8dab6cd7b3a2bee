using System;
using System.IO;
using System.Runtime.Versioning;
using System.Text;

using Hexad.Core;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The file operations that a node submits, done by the lanes and told back through the loop.</summary>
public sealed class FileTests : IDisposable
{
    // A child that another test is starting holds a released lock until it runs its program.
    private const int ReleaseMs = 10_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-files-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string At(string name) => Path.Combine(_folder, name);

    private static FileWork Submit(ScriptedNode node, FileWork work)
    {
        node.Do(n => n.Host.Submit(work));
        Assert.StartsWith("done " + work.Verb, node.Next());
        return work;
    }

    [Fact]
    public void A_file_is_replaced_whole_and_nothing_is_left_beside_it()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        foreach (string text in new[] { "first", "second and longer", "" })
        {
            FileWork done = Submit(node, new FileWork { Worker = Worker.State, Verb = FileVerb.Replace, Path = At("nodes.conf"),
                Bytes = Encoding.ASCII.GetBytes(text) });
            Assert.Equal(FileFault.None, done.Fault);
            Assert.Equal(text, File.ReadAllText(At("nodes.conf")));
        }

        Assert.Equal([At("nodes.conf")], Directory.GetFiles(_folder));
    }

    [Fact]
    [SupportedOSPlatform("linux")]
    public void A_new_version_of_a_file_is_as_private_as_the_old_one()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        File.WriteAllText(At("users.acl"), "old");
        File.SetUnixFileMode(At("users.acl"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        foreach (string spare in new[] { "", At("spare") })
        {
            Submit(node, new FileWork { Worker = Worker.State, Verb = FileVerb.Replace, Path = At("users.acl"), OtherPath = spare,
                Bytes = "new"u8.ToArray() });
            Assert.Equal("new", File.ReadAllText(At("users.acl")));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(At("users.acl")));
        }
    }

    [Fact]
    public void With_a_spare_file_the_space_of_the_old_version_is_used_for_the_next()
    {
        Assert.SkipUnless(Platform.IsNative, "The portable host cannot exchange names");
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        void Replace(string text)
        {
            var work = new FileWork
            {
                Worker = Worker.State, Verb = FileVerb.Replace, Path = At("nodes.conf"), OtherPath = At("nodes.conf.spare"), Bytes =
                    Encoding.ASCII.GetBytes(text),
            };
            Assert.Equal(FileFault.None, Submit(node, work).Fault);
            Assert.Equal(text, File.ReadAllText(At("nodes.conf")));
        }

        Replace("the first version");
        using var first = new StreamReader(At("nodes.conf"));
        Replace("second");
        Replace("third");
        Assert.Equal("third", first.ReadToEnd());
        Assert.Equal("second", File.ReadAllText(At("nodes.conf.spare")));
    }

    [Fact]
    public void A_file_that_cannot_be_written_leaves_the_old_one_and_says_why()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        FileWork done = Submit(node,
            new FileWork { Worker = Worker.State, Verb = FileVerb.Replace, Path = At("no/such/folder"), Bytes = new byte[3] });
        Assert.Equal(FileFault.NotFound, done.Fault);
        Assert.Equal("No such file or directory", done.Error);
    }

    [Fact]
    public void An_append_that_is_reported_with_its_sync_has_the_time_of_its_own_end()
    {
        var clock = new ManualClock();
        using ScriptedNode node = new ScriptedNode("epoll", clock, maxClients: 10).Start();
        var append = new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("a"), Bytes = new byte[1], PrecedesSync = true };
        node.Do(n => n.Host.Submit(append));
        node.Do(n => n.Host.Submit(new FileWork { Worker = Worker.Log, Verb = FileVerb.Sync, Path = append.Path }));
        Assert.StartsWith("done Append", node.Next());
        Assert.StartsWith("done Sync", node.Next());
        Assert.Equal(clock.GetTimestamp(), append.EndTicks);
    }

    [Fact]
    public void Appended_bytes_are_read_back_from_any_place()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("log"), Bytes = "hello "u8.ToArray() });
        Assert.Equal(11, Submit(node,
            new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("log"), Bytes = "world"u8.ToArray() }).Size);
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Sync, Path = At("log") });
        FileWork read = Submit(node,
            new FileWork { Worker = Worker.Log, Verb = FileVerb.Read, Path = At("log"), Offset = 6, MaxBytes = 3 });
        Assert.Equal("wor", Encoding.ASCII.GetString(read.Result));
        Assert.Equal(11, read.Size);
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.CutTo, Path = At("log"), Offset = 5 });
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("log"), Bytes = "!"u8.ToArray() });
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Rename, Path = At("log"), OtherPath = At("old") });
        Assert.Equal("hello!", File.ReadAllText(At("old")));
        Assert.Equal(FileFault.NotFound, Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Read, Path = At("log") }).Fault);
        Assert.Equal(FileFault.NotFound, Submit(node, new FileWork { Worker = Worker.Sync, Verb = FileVerb.Sync, Path = At("log") }).Fault);
        Assert.False(File.Exists(At("log")));
    }

    [Fact]
    public void Appends_overwrite_their_zeros_until_these_are_cut_off()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        (long End, string Content) Do(FileVerb verb, string text = "", int unitBytes = 0) => (Submit(node, new FileWork
        {
            Worker = Worker.Log,
            Verb = verb,
            Path = At("log"),
            Bytes = Encoding.ASCII.GetBytes(text),
            PaddingUnitBytes = unitBytes,
        }).Size, File.ReadAllText(At("log")));
        Assert.Equal((1, "a\0\0\0"), Do(FileVerb.Append, "a", 4));
        Assert.Equal((2, "ab\0\0"), Do(FileVerb.Append, "b"));
        Assert.Equal((5, "abcde"), Do(FileVerb.Append, "cde"));
        Assert.Equal((6, "abcde\0\0\0"), Do(FileVerb.Append, "\0", 4));
        Assert.Equal("abcde\0", Do(FileVerb.CutZeros).Content);
        Assert.Equal((7, "abcde\0f\0"), Do(FileVerb.Append, "f", 4));
        Do(FileVerb.Truncate);
        Assert.Equal((1, "g"), Do(FileVerb.Append, "g"));
    }

    [Fact]
    public void No_append_of_a_chain_is_done_after_one_has_failed()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        var chain = new WriteChain();
        FileFault Do(FileVerb verb, string name) =>
            Submit(node, new FileWork { Worker = Worker.Log, Verb = verb, Path = At(name), Bytes = "x"u8.ToArray(), Chain = chain }).Fault;
        Assert.Equal(FileFault.NotFound, Do(FileVerb.Sync, "deleted"));
        Assert.Equal(FileFault.None, Do(FileVerb.Append, "log"));
        Assert.Equal(FileFault.NotFound, Do(FileVerb.Append, "missing/log"));
        Assert.Equal(FileFault.NotFound, Do(FileVerb.Append, "log"));
        Assert.Equal(FileFault.None, Do(FileVerb.Sync, "log"));
        Assert.Equal("x", File.ReadAllText(At("log")));
    }

    [Fact]
    public void Reserved_space_does_not_change_the_length_of_a_file()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("log"), Bytes = "hello"u8.ToArray() });
        FileWork reserved = Submit(node,
            new FileWork { Worker = Worker.Log, Verb = FileVerb.Reserve, Path = At("log"), MaxBytes = 100_000 });
        Assert.Equal((FileFault.None, true), (reserved.Fault, reserved.Size >= 100_005));
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("log"), Bytes = "!"u8.ToArray() });
        Assert.Equal("hello!", File.ReadAllText(At("log")));
    }

    [Fact]
    public void Only_one_node_may_lock_a_file_until_it_ends_or_unlocks_it()
    {
        FileWork Lock(string who, int patienceMs = ReleaseMs) => new()
        {
            Worker = Worker.State,
            Verb = FileVerb.Lock,
            Path = At("nodes.conf.lock"),
            Bytes = Encoding.ASCII.GetBytes(who),
            PatienceMs = patienceMs,
        };
        using ScriptedNode second = new ScriptedNode("epoll").Start();
        using (ScriptedNode first = new ScriptedNode("epoll").Start())
        {
            Assert.Equal(FileFault.None, Submit(second, Lock("a longer name")).Fault);
            Submit(second, new FileWork { Worker = Worker.State, Verb = FileVerb.Unlock, Path = At("nodes.conf.lock") });
            Assert.Equal(FileFault.None, Submit(first, Lock("first")).Fault);
            Assert.Equal(FileFault.None, Submit(first, Lock("first")).Fault);
            FileWork refused = Submit(second, Lock("second", patienceMs: 0));
            Assert.Equal((FileFault.Locked, Platform.IsNative ? "first" : ""),
                (refused.Fault, Encoding.ASCII.GetString(refused.Result)));
        }

        Assert.Equal(FileFault.None, Submit(second, Lock("second")).Fault);
        Assert.Equal("second",
            Encoding.ASCII.GetString(
                Submit(second, new FileWork { Worker = Worker.State, Verb = FileVerb.Read, Path = At("nodes.conf.lock") }).Result));
    }

    [Theory]
    [InlineData(FileVerb.Rename)]
    [InlineData(FileVerb.Delete)]
    public void A_lock_goes_with_the_name_of_its_file(FileVerb verb)
    {
        using ScriptedNode first = new ScriptedNode("epoll").Start();
        using ScriptedNode second = new ScriptedNode("epoll").Start();
        Submit(first, new FileWork { Worker = Worker.Snapshot, Verb = FileVerb.Lock, Path = At("temp") });
        Submit(first, new FileWork { Worker = Worker.Snapshot, Verb = verb, Path = At("temp"), OtherPath = At("whole") });
        foreach (string name in new[] { "temp", "whole" })
            Assert.Equal(FileFault.None, Submit(second,
                new FileWork { Worker = Worker.Snapshot, Verb = FileVerb.Lock, Path = At(name), PatienceMs = ReleaseMs }).Fault);
    }

    [Fact]
    public void Folders_are_made_and_listed_and_files_are_deleted()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        for (int i = 0; i < 2; i++) Assert.Equal(FileFault.None,
            Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.MakeFolder, Path = At("aof") }).Fault);
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("aof/b"), Bytes = new byte[1] });
        Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Truncate, Path = At("aof/a") });
        Assert.Equal(["a", "b"], Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.List, Path = At("aof") }).Names);
        for (int i = 0; i < 2; i++) Assert.Equal(FileFault.None,
            Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.Delete, Path = At("aof/b") }).Fault);
        Assert.Equal(["a"], Submit(node, new FileWork { Worker = Worker.Log, Verb = FileVerb.List, Path = At("aof") }).Names);
    }

    [Fact]
    public void The_work_of_a_lane_is_done_in_order_and_before_the_node_ends()
    {
        using ScriptedNode node = new ScriptedNode("epoll").Start();
        node.Do(n =>
        {
            for (int i = 0; i < 100; i++)
                n.Host.Submit(new FileWork { Worker = Worker.Log, Verb = FileVerb.Append, Path = At("order"), Bytes = new[] { (byte)i } });
            n.Host.Exit(3);
        });
        node.Join();
        Assert.Equal(3, node.ExitCode);
        byte[] bytes = File.ReadAllBytes(At("order"));
        Assert.Equal(100, bytes.Length);
        for (int i = 0; i < 100; i++) Assert.Equal((byte)i, bytes[i]);
    }
}
