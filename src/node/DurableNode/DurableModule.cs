// The node's part in durable shards: joins the machine of Hexad.Durability to the clock, the options and its file.
//
//   start:  read nodes.conf.records ─▶ nodes.conf is read ─▶ ShardMachine.Start ─▶ the data is loaded, and the bus opens
//   then:   bus messages, ticks, finished writes ─▶ ShardMachine ─▶ replication, routing, the commit point, the file
//
// A node that holds no record has no file, and is never woken.
using System;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.DurableNode;

/// <summary>The node's part in durable shards; there is one in cluster mode only.</summary>
public sealed class DurableModule(NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster)
    : IModule, IShardHost
{
    private const int RetryMs = 100;
    private const int LogRetryMs = 10_000;

    private string? _loaded;
    private (string Text, MonotonicMs At)? _retry;
    private MonotonicMs _logRetryAt;
    private FileState _records = new(0, 0);

    /// <summary>The rules and their state; null until the file has been read.</summary>
    public ShardMachine? Machine { get; private set; }

    /// <summary>Whether the node is a member of a durable shard.</summary>
    public bool IsMember => Machine is { Shard.IsNone: false };

    /// <summary>The state of the node's shard.</summary>
    public ShardStatus Status => Machine?.Status ?? new ShardStatus(MemberState.Off, 0, null);

    /// <inheritdoc/>
    public MonotonicMs NextWake => Machine is null ? new MonotonicMs(long.MaxValue)
        : _retry is { } retry && retry.At < Machine.NextTick ? retry.At : Machine.NextTick;

    MonotonicMs IShardHost.Now => node.Now.Monotonic;

    UnixMs IShardHost.WallTime => node.Now.Wall;

    int IShardHost.TimeoutMs => node.Options.ClusterDurableTimeoutMs;

    bool IShardHost.MayFailOver => node.Options.MayFailOver();

    bool IShardHost.TryPrepareHandOver() => serving.PlannedStops!.TryPrepareHandOver();

    bool IShardHost.StartsAlone => node.Options is { ClusterStartsAlone: true, ClusterSingleShard: true };

    int? IShardHost.WantedCopies => node.WantedCopies();

    CommitQuorum IShardHost.Quorum => node.Options.ClusterDurableCommit;

    bool IShardHost.SyncsAlways => node.Options is { AppendOnly: true, AppendFsync: AppendFsync.Always };

    int IShardHost.MinReplicas => node.Options.MinReplicasMaxLagSeconds > 0 ? node.Options.MinReplicasToWrite : 0;

    long IShardHost.BacklogBytes => node.Options.BacklogSizeBytes;

    NodeAdvice IShardHost.Advice => node.Options.Advice;

    bool IShardHost.HasPersistence => node.Options.AppendOnly || node.Options.Save.Rules.Length > 0;

    bool IShardHost.IsInScript => serving.LongScripts.Running is not null;

    FileState IShardHost.RecordsFile => _records;

    FileState IShardHost.ConfigFile => cluster.ConfigFile;

    private string Path => cluster.ConfigPath + ".records";

    /// <inheritdoc/>
    public void Start()
    {
        replication.Kept.TakeoverTime = () => Status.Record?.Term.TakeoverTime ?? 0;
        replication.Kept.HasShardStopped = () => Status.State == MemberState.Stopped;
    }

    /// <summary>Reads the file, before nodes.conf: gossip must not take a step without knowing whether this node is a member.</summary>
    public void Load(Action then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.State,
        Verb = FileVerb.Read,
        Path = Path,
        WhenDone = work => Loaded((FileWork)work, then),
    });

    /// <summary>Starts the rules, when nodes.conf has been read. If the file is needed and of no use, the node ends.</summary>
    public void Begin(Action then)
    {
        var ports = new ShardPorts(this, cluster.Routing, replication.Member, serving.Commit.Gate);
        cluster.Shards = Machine = ShardMachine.Start(ports, node.SeededRandom, _loaded);
        if (Machine is null)
        {
            DamagedNode.RefuseIdentity(node,
                $"Unrecoverable error: {Path} is {(_loaded is null ? "missing" : "damaged")}. It has this node's promises to durable " +
                "shards, which would not be safe without them. Keep all files: they may have the only copy of some writes. " +
                node.Options.Advice.Rejoin);
            return;
        }

        _loaded = null;
        then();
    }

    /// <inheritdoc/>
    public void Tick()
    {
        MonotonicMs now = node.Now.Monotonic;
        if (_retry is { } retry && now >= retry.At) Save(retry.Text);
        if (Machine is { } machine && now >= machine.NextTick) machine.Tick();
    }

    /// <summary>Switches durability on or off. <paramref name="done"/> gets null when that holds, or an error without a prefix.</summary>
    public void Switch(bool isOn, Action<string?> done)
    {
        string? error = Machine is null ? "This node is starting"
            : !isOn && serving.ChangeLog is not null ? "The log of changes needs durable shards. Switch it off first"
            : !isOn && node.IsStandby ? "A standby needs durable shards. Promote it first"
            : !isOn && node.SharesSettings && cluster.Machine.Myself.ServesSlots
                ? "Shared settings need durable shards. Switch them off first"
            : isOn ? Machine.SwitchOn(done) : Machine.SwitchOff(done);
        if (error is not null) done(error);
    }

    /// <summary>Adds INFO durability.</summary>
    public void AddSection(InfoText text)
    {
        text.Section("Durability");
        AddInfo(text);
    }

    /// <summary>Adds the lines of CLUSTER DURABILITY STATUS.</summary>
    public void AddInfo(InfoText text)
    {
        foreach ((string name, string value) in Status.Fields()) text.Line(name, value);
        foreach ((string name, string value) in Machine?.RecoveryFields ?? []) text.Line(name, value);
        if (IsMember && replication.Kept.IsOnlyInLog) text.Line("durability_data_only_in_log", 1);
        if (IsMember && replication.Kept.FileToRestore is { Length: > 0 } kept) text.Line("durability_kept_path", node.InFolder(kept));
        if (IsMember) text.Line("durability_kept_file", replication.Kept.LastFile);
        else if (cluster.Routing.FollowsDurableShard) text.Line("durability_follows_durable", 1);
    }

    /// <inheritdoc/>
    public void Save(string text)
    {
        (_retry, _records) = (null, _records with { Asked = _records.Asked + 1 });
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Records,
            Verb = FileVerb.Replace,
            Path = Path,
            OtherPath = Path + ".spare",
            Bytes = Encoding.Latin1.GetBytes(text),
            PassesScripts = true,
            WhenDone = work => Saved((FileWork)work, text),
        });
    }

    void IShardHost.Replaced(NodeId primary, long silentMs) => cluster.Machine.Report(new Takeover(
        Machine!.Leading!.Slots.ToSet().Count, primary, cluster.Routing.Find(primary)?.Endpoint ?? "address unknown",
        silentMs < 0 ? null : silentMs));

    void IShardHost.BecomeSpare() => cluster.Operate(static op => op.Detach());

    void IShardHost.Notice(string line, EventKind kind) => cluster.Notice(line, kind);

    void IShardHost.Warn(string line, EventKind kind) => cluster.Warn(line, kind);

    private void Loaded(FileWork work, Action then)
    {
        if (work.Fault is not (FileFault.None or FileFault.NotFound))
        {
            Stop($"Loading the records of durable shards from {Path}: {work.Error}");
            return;
        }

        _loaded = work.Fault == FileFault.None ? Encoding.Latin1.GetString(work.Result) : null;
        then();
    }

    private void Saved(FileWork work, string text)
    {
        MonotonicMs now = node.Now.Monotonic;
        _records = StateFiles.AfterWrite(_records, work);
        if (work.Fault == FileFault.None) Machine!.Saved();
        else if (!StateFiles.IsTriedAgain(work, node)) Stop($"Fatal: can't update {work.Path}: {work.Error}");
        else
        {
            _retry = (text, now + RetryMs);
            if (now < _logRetryAt) return;
            _logRetryAt = now + LogRetryMs;
            cluster.Warn($"Can't update {work.Path} now, trying again: {work.Error}");
        }
    }

    private void Stop(string why)
    {
        node.Host.Log(LogLevel.Warning, why);
        node.Host.Exit(1);
    }
}
