using System;
using System.Collections.Generic;
using System.Security.Cryptography;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands.Tests;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Keyspace;
using Hexad.Migration;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Load;
using Hexad.Simulator.Virtual;
using Hexad.Storage;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Simulator.Schedules;

/// <summary>A whole production node in a virtual process.</summary>
public sealed class HexadOccupant : ClusterOccupant, IDisposable
{
    private readonly Node _node;
    private readonly Process _process;
    private readonly Sabotage? _sabotage;
    private readonly WorldInspector? _inspector;

    /// <summary>A node with any options, in a world that a <see cref="WorldInspector"/> watches.</summary>
    public HexadOccupant(Process process, ulong chance, NodeOptions options)
    {
        (_process, Log) = (process, new LogWatch(process.Machine.Disk));
        _inspector = (WorldInspector)process.Machine.World.Watcher!;
        _node = new Node(options, process, chance);
        _node.State.Segments.Buffers.Poisons = true;
    }

    private HexadOccupant(Process process, ulong chance, ClusterPlan plan, NodeSeat seat)
    {
        var options = new NodeOptions
        {
            Port = seat.Port,
            PrimaryPort = plan.HasPrimaryPort || plan.SideLoads.ContainsAny(PortTransactions.Name, GroupLoad.Name, GroupChanges.Name)
                ? seat.PrimaryPort
                : 0,
            Directory = seat.Folder,
            ProtectedMode = false,
            EnableProtectedConfigs = ProtectedAction.Yes,
            ClusterEnabled = true,
            ClusterSingleShard = plan.IsSingleShard,
            ClusterConfigFile = "nodes.conf",
            ClusterNodeTimeoutMs = plan.NodeTimeoutMs,
            ClusterFastSuspicion = plan.FastSuspicion,
            ClusterAnnounceHostname = plan.HasHostNames ? seat.Machine.Name : null,
            AvailabilityZone = seat.Index < plan.Seating.Length ? plan.Seating[seat.Index].Zone : "",
            ClusterBusSecret = seat.BusSecret,
            ClusterBusAcceptedSecret = seat.AcceptedBusSecret,
            ClusterRequireFullCoverage = plan.FullCoverage,
            BacklogSizeBytes = plan.BacklogBytes,
            AppendOnly = plan.Log is not null,
            AppendFsync = plan.Log ?? AppendFsync.EverySecond,
            AppendPreallocate = plan.Preallocates,
            ClusterDurableCommit = seat.Quorum,
            DamagedFiles = seat.DamagedFiles,
            AutoRewriteMinBytes = plan.RewriteMinBytes,
            ClusterAllowReadsWhenDown = plan.Bug == InjectedBug.ReadAfterLease,
        };
        if (plan.DurableTimeoutMs is { } timeoutMs)
        {
            (options.ClusterDurableTimeoutMs, options.EnableDebugCommand) = (timeoutMs, ProtectedAction.Yes);
            options.ClusterDurableScriptTimeoutMs = ClusterPlan.ScriptTimeoutMs;
            Invariant.That(KeyspaceEvents.TryParse([Onlooker.Events], null, default, out KeyspaceEvents events) is null);
            options.NotifyKeyspaceEvents = events;
        }

        if (plan.UsesTls)
        {
            (options.TlsCluster, options.TlsReplication) = (true, true);
            (options.TlsPort, options.ClusterPort) = (seat.Port + 30_000, seat.Port + 10_000);
            if (options.PrimaryPort != 0) (options.PrimaryPortPlain, options.PrimaryPort) = (seat.PrimaryPort, seat.Port + 15_000);
        }

        if (plan.SaveSeconds is { } seconds)
        {
            Invariant.That(SaveRules.TryParse(seconds == 0 ? [""] : [$"{seconds}", "1"], null, default, out SaveRules rules) is null);
            options.Save = rules;
        }

        options.RenamedCommands.AddRange(plan.Renames.Lines);
        _node = new Node(options, process, chance);
        _node.State.Segments.Buffers.Poisons = true;
        if (plan.InterruptsAtEachChance) _node.Migrations.PartSizes = new PartSizes(WholeBytes: 64, PartBytes: 200);
        _node.Standby!.DisabledRules = plan.DisabledRules;
        ExecutedCommands.Watch(_node);
        (_process, Log) = (process, seat.Log);
        if (plan.Bug != InjectedBug.None) _sabotage = new Sabotage(plan.Bug, _node, process);
    }

    /// <summary>Makes the node of a seat.</summary>
    public static OccupantMaker Maker(ClusterPlan plan, NodeSeat seat) => (process, chance) =>
        new HexadOccupant(process, chance, plan, seat);

    public override INode Node => _node;

    public Databases Keyspace => _node.State.Databases;

    /// <summary>The name of the stream of changes; empty while the log is off.</summary>
    public string ChangeStream => _node.Changes!.StreamName;

    public CommitQuorum Quorum => _node.State.Options.ClusterDurableCommit;

    public long ChangeStamp => _node.Serving.ChangeLog?.LastStamp ?? 0;

    public override SegmentPool Segments => _node.State.Segments;

    public override ClusterMachine? Cluster => _node.Cluster is { IsStarted: true } part ? part.Machine : null;

    public override Durability.ShardMachine? Shards => _node.Durable?.Machine;

    public override Durability.IMemberData Member => _node.Replication.Member;

    public override ReplicationOffset? Committed =>
        _node.Serving.Commit.Gate is { IsOn: true, Committed: >= 0 and var offset } ? new ReplicationOffset(offset) : null;

    public override bool RefusesWrites => _node.Serving.Commit.Gate.HasTooFewReplicas;

    public override ReplicationOffset LastWrite => _node.Replication.Member.Committed.LastWrite;

    public override string ConfigFile => _process.Absolute(_node.State.InFolder(_node.State.Options.ClusterConfigFile));

    public override LogWatch Log { get; }

    public override object? RunningScript => _node.Scripts.Running;

    public override (long Number, string Command) LatestCall =>
        (_node.Serving.Recent.Latest.Count, _node.State.Commands.WithId(_node.Serving.Recent.Latest.Row)?.FullName ?? "");

    public override bool IsScriptAborted => _node.Scripts.Running?.StopReason is not null;

    public override ReplicationStatus Replication => _node.Cluster is null ? default : _node.Replication.Status;

    public override bool HasLoaded => _node.Storage.Persistence.IsReady;

    public override bool IsShuttingDown => _node.State.IsStopping || _node.Serving.LongScripts.HasEffects;

    public override bool HasDiskError => (_node.State.Conditions & (uint)(NodeConditions.AofFailed | NodeConditions.DiskFailed)) != 0;

    public override DataState Origin => new(_node.Replication.History.Id2, _node.Replication.History.SecondOffset + -1);

    public override long FullResyncs => _node.State.Statistics.FullSyncs;

    public override long PartialResyncs => _node.State.Statistics.PartialSyncs;

    public override void Validate()
    {
        Cluster?.Validate();
        _node.State.Databases.Validate();
    }

    public override long KeyCount => _node.State.Databases[0].KeyCount;

    public override long IncomingKeyCount => _node.State.Databases.IncomingCount + _node.Storage.ArrivingValues.Count;

    public override bool HasCopiedSlots => _node.SlotMigrations?.Export?.Task.State >= SlotTaskState.Following;

    public override KeyPlace Place(string key)
    {
        byte[] name = Encoding.UTF8.GetBytes(key);
        if (_node.State.Databases[0].PeekRaw(name).Found) return KeyPlace.Visible;
        return _node.State.Databases.Incoming(0).PeekRaw(name).Found ? KeyPlace.Hidden : KeyPlace.Nowhere;
    }

    public override string Digest()
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        DatasetDigest.OfAll(_node.State.Databases, digest);
        return Convert.ToHexString(digest);
    }

    public override SortedSet<string> KeyDigests()
    {
        var keys = new KeyDigester(_node.State.Databases.Collections, new SortedSet<string>(StringComparer.Ordinal));
        foreach (Database database in _node.State.Databases.All) database.Visit(ref keys);
        return keys.Lines;
    }

    // Tools do not read the marks of their replies.
    public override object? NewMark() => _inspector is not null || Cluster is not { Myself: var me } ? null
        : new Position(_process.Name, me.ShardId, me.ConfigEpoch, State, _process.Machine.World.NowUs, IsLogged && !Replication.DiskFails)
        {
            // The promise also covers what a member answers without a term.
            Record = Shards is { Shard.IsNone: false } member ? member.Leading ?? member.Record : null,
            IsReplica = me.IsReplica,
        };

    public override void Submitted(FileWork work)
    {
        if (work.Verb == FileVerb.Append && work.Path.EndsWith(".incr.aof", StringComparison.Ordinal) && IsLogged)
            Log.Submitted(work, State);
    }

    public override void Finished(FileWork work) => Log.Finished(work);

    public override void Receive(StepTime now, Link link, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IndexOf("\r\nLINK\r\n"u8) is >= 0 and var at && bytes[at..].IndexOf("\r\nCOPY\r\n"u8) >= 0)
            _process.Machine.World.Counters.Count(Counter.CopyRequests);
        _inspector?.Receiving(_process, link, bytes);
        if (_sabotage is null) _node.Received(now, link, bytes);
        else _sabotage.Receive(now, link, bytes);
    }

    public override void Pumping() => _sabotage?.Pumping();

    public override byte[] Reading(string path, byte[] bytes) => _sabotage?.Reading(path, bytes) ?? bytes;

    public override void Free()
    {
        _process.Machine.World.Counters.Count(Counter.WaitsOfBatches, _node.CrossShard?.WaitsOfBatches ?? 0);
        Dispose();
    }

    /// <summary>Gives the memory of its data back.</summary>
    public void Dispose() => _node.Dispose();

    private readonly record struct KeyDigester(Collections Collections, SortedSet<string> Lines) : IEntryVisitor
    {
        public bool Visit(EntryRef entry)
        {
            byte[] digest = new byte[SHA1.HashSizeInBytes];
            DatasetDigest.AddValue(Collections, entry, digest);
            string expiry = entry.TryGetExpiry(out UnixMs at) ? $" until {at}" : "";
            Lines.Add($"{Encoding.Latin1.GetString(entry.Key)} ({entry.Type} {Convert.ToHexString(digest, 0, 4)}{expiry})");
            return true;
        }
    }

    /// <summary>Whether the node would load its present append-only file: not before the first base of its data is complete.</summary>
    private bool IsLogged => _node.State.Options.AppendOnly && HasLoaded && !_node.Storage.Aof.LacksBase;
}
