using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Processes;
using Hexad.Traffic;
using Hexad.Traffic.Comparing;
using Xunit;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Three shards with append-only files, and a standalone Redis.</summary>
internal sealed class ProcessTestBed(Renames renames) : ITestBed, IDisposable
{
    public const int ShardCount = 3;
    private const string Version = "redis-8.8";

    private static readonly string? FakeTime = Directory.GetDirectories("/usr/lib")
        .Select(static directory => $"{directory}/faketime/libfaketimeMT.so.1").FirstOrDefault(File.Exists);

    private readonly SocketLoop _loop = new();
    private readonly List<ServerProcess> _shards = [];
    private readonly List<string> _ports = [];
    private ServerProcess? _redis;

    public string Reference => _redis!.Address;

    public IReadOnlyList<string> Ports => _ports;

    public IReadOnlyList<string> Nodes => _shards.ConvertAll(static shard => shard.Address);

    public IReadOnlyList<string> Primaries => Nodes;

    public Renames Renames => renames;

    public long NowUs => _loop.NowUs;

    /// <param name="skewMs">By how much the clock of each shard is ahead.</param>
    public void Start(int[] skewMs)
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(Version), OtherVersions.HowToInstall);
        Assert.SkipWhen(FakeTime is null && skewMs.Max() > 0, "libfaketime is not installed (Debian: apt-get install libfaketime)");
        string[] options = [.. renames.Lines.SelectMany(static line => (string[])["--rename-command", line.Name, line.NewName])];
        _redis = ServerProcess.Started([Path.Combine(OtherVersions.Programs(Version), "redis-server")], options);
        foreach (int aheadMs in skewMs)
        {
            int port = FreePorts.Take();
            _ports.Add($"127.0.0.1:{port}");
            _shards.Add(ServerProcess.Started([.. Clock(aheadMs), SourceTree.Hexad, "server"],
                [.. options, "--cluster-enabled", "yes", "--appendonly", "yes", "--primary-port", $"{port}"]));
            long leastSeconds = DateTimeOffset.UtcNow.AddMilliseconds(aheadMs).ToUnixTimeSeconds();
            Assert.InRange(long.Parse(_shards[^1].Call("TIME").Elements[0].Text), leastSeconds, long.MaxValue);
        }

        Shell.Run(SourceTree.Hexad, ["cli", "--cluster", "create", .. Nodes, "--cluster-yes"]);
        Assert.Null(AwaitCluster());
    }

    /// <summary>Starts all shards again from their files. Returns why one does not start, or null.</summary>
    public string? Restart()
    {
        _shards.ForEach(Kill);
        _shards.ForEach(static shard => shard.Start());
        return AwaitCluster();
    }

    public ITransport Attach(IClient client) => _loop.Attach(client);

    public Task<bool> Until(Func<bool> holds, long withinUs) => Task.FromResult(_loop.RunUntil(holds, withinUs));

    public void Dispose()
    {
        _redis?.Dispose();
        _shards.ForEach(Kill);
        _shards.ForEach(static shard => shard.Dispose());
    }

    private static string[] Clock(int aheadMs) => aheadMs == 0 ? [] :
    [
        "env", $"LD_PRELOAD={FakeTime}", $"FAKETIME=+{aheadMs / 1000}.{aheadMs % 1000:D3}",
        "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0",
    ];

    // libfaketime leaves its shared memory behind when a server is killed.
    private static void Kill(ServerProcess shard)
    {
        if (shard.Runs) shard.Kill();
        File.Delete($"/dev/shm/faketime_shm_{shard.ProcessId}");
        File.Delete($"/dev/shm/sem.faketime_sem_{shard.ProcessId}");
    }

    private string? AwaitCluster()
    {
        ServerProcess? Ended() => _shards.Find(static shard => !shard.Runs);
        static bool Serves(ServerProcess shard) => shard.Ask("PING") == "PONG" && shard.Field("cluster_state", "CLUSTER", "INFO") == "ok";
        Patience.Until(() => Ended() is not null || _shards.TrueForAll(Serves), "the cluster is up");
        return Ended() is { } ended ? $"{ended.Address} does not start: {ended.Log.TrimEnd().Split('\n')[^1]}" : null;
    }
}
