using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>How far a single shard is on its way to a sharded cluster. The numbers are stored.</summary>
public enum ShardStage
{
    /// <summary>It stays a single shard.</summary>
    Lasting = 0,

    /// <summary>Its nodes may restart as an ordinary cluster with one database.</summary>
    Ended = 1,

    /// <summary>Its nodes may restart as a sharded cluster that keeps the databases and <c>primary-port</c>.</summary>
    Converting = 2,

    /// <summary>This node has done so, and waits for the others.</summary>
    Converted = 3,
}

/// <summary>What clients have done on a node that only a single shard allows.</summary>
[Flags]
public enum ShardUses
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>Calls that <c>primary-port</c> of a sharded cluster refuses.</summary>
    UnshardableCalls = 1,

    /// <summary>They have asked its sentinel port for the primary.</summary>
    Sentinel = 2,
}

/// <summary>What all nodes of a cluster that is declared to stay one shard have in common. nodes.conf has it, and every PING.</summary>
/// <param name="Databases">The number of databases.</param>
/// <param name="Id">Drawn by the node that takes the slots, so that two such clusters cannot be joined; none before that.</param>
/// <param name="Stage">Whether an operator has allowed its nodes to restart as a sharded cluster.</param>
public sealed record ShardLayout(int Databases, HexId Id, ShardStage Stage)
{
    /// <summary>How many conversions were called off. The stage of a member that has missed one does not count.</summary>
    public int CancelCount { get; init; }

    /// <summary>Whether only database 0 is left.</summary>
    public bool HasEnded => Stage == ShardStage.Ended;

    /// <summary>Reads what <see cref="ToString"/> writes; null if it is damaged.</summary>
    public static ShardLayout? Parse(string text)
    {
        HexId id = default;
        return text.Split(',') is [string databases, string name, [>= '0' and <= '3' and char stage], .. { Length: <= 1 } more]
            && int.TryParse(more.FirstOrDefault("0"), NumberStyles.None, CultureInfo.InvariantCulture, out int cancelCount)
            && int.TryParse(databases, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            && (name == "-" || HexId.TryParse(name, out id))
            ? new ShardLayout(count, id, (ShardStage)(stage - '0')) { CancelCount = cancelCount }
            : null;
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Databases},{(Id.IsNone ? "-" : Id.ToString())},{(int)Stage}{(CancelCount == 0 ? "" : $",{CancelCount}")}";
}

/// <summary>What a node of a single shard offers besides its client port. Only members get this, and it is not stored.</summary>
/// <param name="SentinelPort">The port at which clients reach it as a sentinel, or 0.</param>
/// <param name="PrimaryPort">Its <c>primary-port</c>, or 0.</param>
/// <param name="RelayToken">The secret with which it proves to the primary that it relays a client.</param>
/// <param name="Successor">The replica that this node asks to take over, or none.</param>
public sealed record ShardServices(int SentinelPort, int PrimaryPort, string RelayToken, HexId Successor)
{
    /// <summary>Its <c>replica-priority</c>.</summary>
    public int Priority { get; init; } = 100;

    /// <summary>Its <c>replica-announced</c>.</summary>
    public bool IsAnnounced { get; init; } = true;

    /// <summary>Whether the successor is to take over even if the primary does not answer.</summary>
    public bool IsForced { get; init; }

    /// <summary>What speaks against a conversion.</summary>
    public ShardUses Uses { get; init; }

    /// <summary>Reads what <see cref="ToString"/> writes; null if it is damaged.</summary>
    public static ShardServices? Parse(string text)
    {
        HexId successor = default;
        if (text.Split(',') is not [var sentinel, var primary, { Length: >= 32 } token, var name, var number, var announced, var forced,
                var bits, ..]
            || !ushort.TryParse(sentinel, NumberStyles.None, CultureInfo.InvariantCulture, out ushort sentinelPort)
            || !ushort.TryParse(primary, NumberStyles.None, CultureInfo.InvariantCulture, out ushort primaryPort)
            || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int priority)
            || !int.TryParse(bits, NumberStyles.None, CultureInfo.InvariantCulture, out int uses)
            || (name != "-" && !HexId.TryParse(name, out successor)))
            return null;
        return new ShardServices(sentinelPort, primaryPort, token, successor)
        {
            Priority = priority,
            IsAnnounced = announced != "0",
            IsForced = forced == "1",
            Uses = (ShardUses)uses,
        };
    }

    /// <summary>Without the last field, release 0.8.0 would neither call a conversion off nor convert a standby.</summary>
    public override string ToString() => $"{SentinelPort},{PrimaryPort},{RelayToken},{(Successor.IsNone ? "-" : Successor.ToString())},"
        + $"{Priority},{(IsAnnounced ? 1 : 0)},{(IsForced ? 1 : 0)},{(int)Uses},1";
}

/// <summary>Keeps a single shard single: refuses nodes that differ, a second shard, and options that contradict nodes.conf.</summary>
internal sealed class SingleShardRules(ClusterState state)
{
    private readonly HashSet<NodeId> _converted = [];

    /// <summary>Null in an ordinary cluster.</summary>
    public ShardLayout? Layout { get; private set; }

    /// <summary>Whether this node still has the options of a single shard, and the other members have finished the conversion.</summary>
    public bool IsLeftBehind { get; private set; }

    /// <summary>The variable of nodes.conf.</summary>
    public string Describe() => Layout is null ? "" : $" singleShard {Layout}";

    public bool TryLoad(string text) => (Layout = ShardLayout.Parse(text)) is not null;

    /// <summary>Takes the options, after nodes.conf has been read. Returns why the node must not start with them, or null.</summary>
    public string? Start()
    {
        ShardLayout? wanted =
            state.Options.ClusterSingleShard ? new ShardLayout(state.Options.Databases, default, ShardStage.Lasting) : null;
        if (wanted is null && Layout?.Stage >= ShardStage.Converting) return StartConverted();
        if (Layout?.Stage == ShardStage.Converted) Enter(ShardStage.Converting);
        if (wanted?.Databases == Layout?.Databases) return null;
        bool isNew = state.Nodes.All.Count == 1 && state.Myself.Slots.Count == 0;
        if (!isNew && Layout is null) return "This node belongs to an ordinary cluster, and cannot start with cluster-single-shard yes.";
        if (!isNew && wanted is not null)
            return $"This node belongs to a single shard with {Layout!.Databases} databases, and cannot start with {wanted.Databases}.";
        if (!isNew && !Layout!.HasEnded)
        {
            return "This node belongs to a single shard, and needs cluster-single-shard yes. To make it an ordinary cluster, run "
                + "CLUSTER SINGLE-SHARD CONVERT or CLUSTER SINGLE-SHARD END on its primary first.";
        }

        Change(wanted);
        return null;
    }

    /// <summary>Why the sender of a handshake may not join, or null.</summary>
    public string? WhyForeign(in BusPacket packet)
    {
        ShardLayout? other = LayoutIn(packet);
        bool isSingle = other?.Stage is ShardStage.Lasting or ShardStage.Converting;
        if (Layout is null) return isSingle ? "it has cluster-single-shard yes, and this cluster has not" : null;
        if (other is null && Layout.Stage == ShardStage.Converted) return "other members of this shard still have cluster-single-shard yes";
        if (other is null) return Layout.HasEnded ? null : "this cluster is a single shard, and it lacks cluster-single-shard yes";
        if (other.Databases != Layout.Databases) return $"it has {other.Databases} databases, and this shard has {Layout.Databases}";
        return other.Id.IsNone || Layout.Id.IsNone || other.Id == Layout.Id ? null : "it belongs to another single shard";
    }

    /// <summary>Whether a known node has been reset, and has founded another shard. Its claim to the slots must not be heard.</summary>
    public bool IsOfAnotherShard(in BusPacket packet) => Layout is { Id.IsNone: false }
        && packet.Type is PacketType.Ping or PacketType.Pong or PacketType.Meet
        && LayoutIn(packet) is { Id.IsNone: false } other && other.Id != Layout.Id;

    /// <summary>Why this node may not take so many slots, or null.</summary>
    public string? WhyNotAdded(int count) => Layout is null || count == SlotIndex.Count
        ? null
        : "A single shard has all hash slots: use CLUSTER ADDSLOTSRANGE 0 16383 on its primary, and add other nodes as replicas";

    /// <summary>This node has taken the slots.</summary>
    public void Founded()
    {
        if (Layout is { Id.IsNone: true }) Change(Layout with { Id = state.SeededRandom.Id() });
    }

    public void Enter(ShardStage stage) => Change(Layout! with { Stage = stage });

    /// <summary>Calls the conversion off, or returns why not. A converted member that is heard later begins it again.</summary>
    public string? Cancel()
    {
        if (Layout!.Stage == ShardStage.Lasting) return null;
        Invariant.That(Layout.Stage == ShardStage.Converting);
        if (state.Nodes.All.FirstOrDefault(node => _converted.Contains(node.Id)) is { } converted)
            return $"{converted.Address}:{converted.Port} is converted. Restart it with cluster-single-shard yes first";
        Change(Layout with { Stage = ShardStage.Lasting, CancelCount = Layout.CancelCount + 1 });
        return null;
    }

    /// <summary>CLUSTER RESET.</summary>
    public void Reset() => Change(Layout is null || state.Options.IsSharded ? null : new ShardLayout(Layout.Databases, default, default));

    /// <summary>The extension for a packet to a node; null in an ordinary cluster.</summary>
    public ExtensionData? ExtensionFor(ClusterNode? to) => Layout is null
        ? null
        : ExtensionData.SingleShard(to is { InHandshake: false } && state.Myself.Services is { } mine
            ? $"{Layout} {mine}{state.Rejoin.InvitationFor(to)}"
            : $"{Layout}");

    /// <summary>A member has sent its extension; empty if it has none, as after the end of a conversion.</summary>
    public void Heard(ClusterNode sender, string text)
    {
        if (Layout is null) return;
        bool hasFinished = text.Length == 0 && (sender.ServesSlots || sender.IsReplica);
        IsLeftBehind |= hasFinished && Layout.Stage == ShardStage.Converting;
        if (hasFinished && Layout.Stage == ShardStage.Converted) FinishConversion();
        // A spare that restarts last can finish before it has told anybody that it is converted.
        if (text.Length == 0 && Layout?.Stage == ShardStage.Converted && _converted.Add(sender.Id)) FinishIfAllConverted();
        string[] parts = text.Split(' ');
        if (Layout is null || ShardLayout.Parse(parts[0]) is not { } other) return;
        if (parts.Length > 1) sender.Services = ShardServices.Parse(parts[1]);
        if (Layout.Id.IsNone) Change(Layout with { Id = other.Id });
        if (other.Id == Layout.Id) FollowStageOf(other);
        if (other.Stage == ShardStage.Converted) _converted.Add(sender.Id);
        else _converted.Remove(sender.Id);
        FinishIfAllConverted();
    }

    /// <summary>A member has been heard or forgotten.</summary>
    public void FinishIfAllConverted()
    {
        if (Layout?.Stage == ShardStage.Converted && state.Nodes.All.All(node => node.IsMyself || _converted.Contains(node.Id)))
            FinishConversion();
    }

    /// <summary>The text of an extension of a packet; empty if it has none of that type.</summary>
    public static string TextIn(in BusPacket packet, ExtensionType type)
    {
        foreach (Extension extension in packet.Extensions)
            if (extension.Type == type) return extension.Text;
        return "";
    }

    public static ShardLayout? LayoutIn(in BusPacket packet) => ShardLayout.Parse(TextIn(packet, ExtensionType.SingleShard).Split(' ')[0]);

    private void FollowStageOf(ShardLayout other)
    {
        if (other.CancelCount < Layout!.CancelCount) return;
        bool isCancelled = other.CancelCount > Layout.CancelCount && Layout.Stage == ShardStage.Converting;
        ShardStage stage = Layout.Stage;
        if (isCancelled || stage == ShardStage.Lasting) stage = other.Stage == ShardStage.Converted ? ShardStage.Converting : other.Stage;
        Change(Layout with { Stage = stage, CancelCount = other.CancelCount });
    }

    private string? StartConverted()
    {
        if (state.Options.ClusterDatabases != Layout!.Databases)
            return $"This node has the databases of a single shard, and needs cluster-databases {Layout.Databases}.";
        if (!string.IsNullOrEmpty(state.Options.PrimaryPortBind))
            return "This node cannot have primary-port-bind before all members of its single shard are converted.";
        if (state.Nodes.Count == 1) FinishConversion();
        else Enter(ShardStage.Converted);
        return null;
    }

    private void FinishConversion()
    {
        state.Notice("All members of the single shard have been converted. The cluster can have more shards now.");
        Change(null);
    }

    private void Change(ShardLayout? layout)
    {
        if (layout == Layout) return;
        Layout = layout;
        state.Save(sync: true);
    }
}
