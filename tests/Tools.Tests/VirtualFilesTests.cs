using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Core;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class VirtualFilesTests
{
    [Fact]
    public void Random_operations_have_the_same_results_as_on_a_real_disk()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            string root = Directory.CreateTempSubdirectory("hexad-files-").FullName;
            string[] real = new RandomOperations(root, seed).Run(), simulated = [];
            Directory.Delete(root, recursive: true);
            Play(seed, _ => simulated = new RandomOperations(Files.CreateFolder(root), seed).Run());
            foreach ((string expected, string actual) in real.Zip(simulated)) Assert.True(expected == actual, $"{expected}\n{actual}");
        }
    }

    [Theory]
    [InlineData("", "missing,torn,whole")]
    [InlineData("file folder", "missing,whole")]
    [InlineData("file parent", "missing,whole")]
    [InlineData("folder parent", "torn,whole")]
    [InlineData("file folder parent", "whole")]
    public void A_file_in_a_renamed_directory_is_sure_to_survive_only_after_three_syncs(string syncs, string expected) => Play(1, world =>
    {
        world.Desk.Disk.Reorders = true;
        SortedSet<string> outcomes = [];
        for (int i = 0; i < 200; i++)
        {
            using (Stream file = Files.Create($"{Files.CreateFolder($"/draft-{i}")}/file"))
            {
                file.Write("x"u8);
                if (syncs.Contains("file")) Files.Sync(file);
            }

            Files.MoveFolder($"/draft-{i}", $"/{i}");
            if (syncs.Contains("folder")) Files.SyncFolder($"/{i}");
            if (syncs.Contains("parent")) Files.SyncFolder("/");
            world.Desk.Disk.PowerFailure();
            outcomes.Add(!Files.Exists($"/{i}/file") ? "missing" : Files.ReadAllText($"/{i}/file") == "x" ? "whole" : "torn");
        }

        Assert.Equal(expected, string.Join(',', outcomes));
    });

    [Fact]
    public void A_killed_tool_releases_its_locks_and_changes_nothing_more() => Play(1, static world =>
    {
        var tool = new VirtualTool(world, static _ =>
        {
            try
            {
                using Stream file = Files.Create("/file", FileOptions.DeleteOnClose);
                file.Write("buffered"u8);
                Ambient.Sleep(Timeout.Infinite);
                return 0;
            }
            finally
            {
                Files.Delete("/file");
            }
        });
        Ambient.Sleep(1);
        Assert.Throws<IOException>(static () => Files.ReadAllText("/file"));
        tool.Kill();
        Assert.Equal("", Files.ReadAllText("/file"));
    });

    [Fact]
    public void A_full_disk_takes_a_part_and_has_room_again_after_a_deletion() => Play(1, static world =>
    {
        world.Desk.Disk.CapacityBytes = 3;
        Assert.Throws<IOException>(static () => Files.WriteAllText("/first", "12345"));
        Assert.Equal("123", Files.ReadAllText("/first"));
        Files.Delete("/first");
        Ambient.Sleep(1000);
        Files.WriteAllText("/second", "123");
        Assert.Equal(Ambient.Time.GetUtcNow().UtcDateTime, Files.WriteTimeOf("/second"));
    });

    [Fact]
    public void A_bucket_checks_the_login_and_fails_as_it_is_told() => Play(1, static world =>
    {
        VirtualBucket bucket = world.Buckets.Create("bucket", "key");
        using IObjectStore store = Ambient.Host!.OpenBucket("s3://bucket/prefix/", static _ => "key");
        string first = store.Write("a/b", "1"u8.ToArray());
        bucket.Fault = BucketFault.LosesResponses;
        Assert.Throws<IOException>(() => store.Write("a/b", "2"u8.ToArray(), first));
        bucket.Fault = BucketFault.Unavailable;
        Assert.Throws<IOException>(() => store.Delete(["a/b"]));
        bucket.Fault = BucketFault.None;
        Assert.Throws<RequestRefusedException>(() => store.Write("a/b", "3"u8.ToArray(), first));
        Assert.Equal("2"u8.ToArray(), store.Read(Assert.Single(store.List(Assert.Single(store.ListFolders()))).Name)!.Bytes);
        bucket.AccessKeys.Clear();
        Assert.Contains("InvalidAccessKeyId", Assert.Throws<IOException>(store.ListFolders).Message);
        bucket.CutOff.Add(world.Desk.Address);
        Assert.Contains("timed out", Assert.Throws<IOException>(store.ListFolders).Message);
    });

    private static void Play(ulong seed, Action<VirtualWorld> test)
    {
        using var world = new VirtualWorld(seed, log: null);
        world.Run(() => test(world));
    }

    private sealed class RandomOperations(string root, ulong seed)
    {
        private readonly SeededRandom _random = new(seed);
        private readonly List<Stream> _open = [];

        /// <summary>Returns a line for each operation, with its result or its exception.</summary>
        public string[] Run()
        {
            string[] lines = [.. Enumerable.Range(0, 400).Select(_ => Step())];
            _open.ForEach(static file => file.Dispose());
            return lines;
        }

        private static string Do(Action action)
        {
            action();
            return "done";
        }

        private T Any<T>(params T[] choices) => choices[_random.Below(choices.Length)];

        private string AnyFolder() => root + Any("/a", "/b", "/a/a", "/b/a");

        private string AnyFile() => Any(root, AnyFolder()) + Any("/x", "/y");

        private string Step()
        {
            (string file, string folder, int kind) = (AnyFile(), AnyFolder(), _random.Below(18));
            try
            {
                return $"{kind} {file} {folder}: {Perform(kind, file, folder)}";
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return $"{kind} {file} {folder}: {e.GetType().Name}";
            }
        }

        private string Perform(int kind, string file, string folder) => kind switch
        {
            0 => Files.CreateFolder(folder),
            1 => Do(() => Files.DeleteFolder(folder, recursive: Any(true, false))),
            2 => Do(() => Files.MoveFolder(folder, Any($"{root}/c", AnyFolder()))),
            3 => string.Join(' ', Files.List(Any(root, folder)).Order(StringComparer.Ordinal)),
            4 => Do(() => Files.WriteAllText(file, $"{_random.Next()}")),
            5 => Files.ReadAllText(Any(file, file, folder)),
            6 => Do(() => Files.Move(file, AnyFile(), overwrite: Any(true, false))),
            7 => Do(() => Files.Delete(Any(file, folder))),
            8 => Do(() => Files.Copy(file, AnyFile())),
            9 => $"{Files.Exists(file)} {Files.Exists(folder)} {Files.FolderExists(folder)} {Files.StatusOf(file)?.Length}",
            10 => Do(() => Files.CreateLink($"{root}/link", $"{root}/x")),
            11 => $"{Files.Exists($"{root}/link")} {Files.IsLink($"{root}/link")} {Files.StatusOf($"{root}/link")?.Length}",
            12 => Do(() => _open.Add(Files.Open(file, Any(FileMode.Open, FileMode.Create, FileMode.CreateNew, FileMode.OpenOrCreate),
                FileAccess.ReadWrite, Any(FileShare.None, FileShare.Read), 0, Any(FileOptions.None, FileOptions.DeleteOnClose)))),
            _ => _open.Count == 0 ? "" : Use(Any([.. _open])),
        };

        private string Use(Stream file)
        {
            byte[] bytes = BitConverter.GetBytes(_random.Next());
            return _random.Below(5) switch
            {
                0 => Do(() => file.Write(bytes)),
                1 => $"{file.Read(bytes)} {Convert.ToHexString(bytes)} {file.Position}",
                2 => $"{file.Seek(_random.Below(30) - 15, Any(SeekOrigin.Begin, SeekOrigin.Current, SeekOrigin.End))}",
                3 => Do(() => file.SetLength(_random.Below(30))),
                _ => $"{_open.Remove(file)} {Do(file.Dispose)}",
            };
        }
    }
}
