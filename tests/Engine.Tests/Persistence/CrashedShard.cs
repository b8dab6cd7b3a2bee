using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Hexad.Storage;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>
/// A durable shard of three nodes, all killed right after the write of the key "last". Its primary is the <see cref="Victim"/>, with a key
/// in its base and two in its increment.
/// </summary>
internal sealed class CrashedShard
{
    public const string Balance = "balance=1000";

    private readonly Dictionary<string, byte[]> _files;

    public CrashedShard(
        DamagedFiles policy = DamagedFiles.Wait, bool hasRdbBase = true, string lastWrite = "SET last " + Balance,
        bool preallocates = false)
    {
        Scene = new ShardScene(isDurable: true, options =>
        {
            MemberFiles.Always(options);
            (options.DamagedFiles, options.AppendRdbPreamble) = (policy, hasRdbBase);
            options.AppendPreallocate = preallocates;
        });
        Scene.Write(0, 1);
        Scene.Ask(Victim, "BGREWRITEAOF");
        Scene.Net.Run(1100);
        // The life file follows this write, and the next one only a second later.
        Scene.Write(1, 1);
        Assert.DoesNotMatch("^-", Scene.Ask(Victim, lastWrite));
        Written = DataOf(Victim);
        Life = Victim.Node.Replication.Member.Life;
        Scene.Net.Hosts.ForEach(static host => host.Kill());
        _files = new Dictionary<string, byte[]>(Victim.Disk);
    }

    public ShardScene Scene { get; }

    public NetHost Victim => Scene[0];

    /// <summary>A digest of all acknowledged writes.</summary>
    public string Written { get; }

    public Durability.Life Life { get; }

    public bool IsRefused => Victim.IsUp && Victim.Node.Storage.Damage.State == DamageState.Refused;

    public static string DataOf(NetHost host)
    {
        byte[] digest = new byte[SHA1.HashSizeInBytes];
        DatasetDigest.OfAll(host.Node.State.Databases, digest);
        return Convert.ToHexString(digest);
    }

    public string PathOf(string suffix) => _files.Keys.Single(path => path.EndsWith(suffix, StringComparison.Ordinal));

    public void Edit(string suffix, Func<string, string> edit) =>
        Victim.Disk[PathOf(suffix)] = Encoding.Latin1.GetBytes(edit(Encoding.Latin1.GetString(Victim.Disk[PathOf(suffix)])));

    public void Replace(string suffix, string old, string with) => Edit(suffix, text =>
    {
        Assert.Contains(old, text, StringComparison.Ordinal);
        return text.Replace(old, with, StringComparison.Ordinal);
    });

    /// <summary>Starts the victim, and waits until it has loaded its files, refused them or ended.</summary>
    public void Start()
    {
        Victim.Kill();
        Victim.Node.Dispose();
        Victim.Boot();
        Scene.Until(() => !Victim.IsUp || (Victim.Listens && (IsRefused || Victim.Node.Storage.Persistence.IsReady)));
    }

    /// <summary>The same from the files of the crash, of which one has another content.</summary>
    public void StartWith(string path, byte[] content)
    {
        Victim.Kill();
        Victim.Disk.Clear();
        Victim.Lines.Clear();
        foreach ((string name, byte[] bytes) in _files) Victim.Disk[name] = bytes;
        Victim.Disk[path] = content;
        Start();
    }

    public Dictionary<string, byte[]> DataFiles() => Victim.Disk
        .Where(static file => file.Key.Contains("appendonly", StringComparison.Ordinal) || file.Key is "dump.rdb" or "nodes.conf.life")
        .ToDictionary();

    public void AwaitPrimary() =>
        Scene.Until(() => Scene.Net.Hosts.Any(static host => host is { IsUp: true, Node.SingleShard.IsServing: true }));
}
