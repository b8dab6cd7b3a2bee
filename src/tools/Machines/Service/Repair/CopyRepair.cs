using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>The ways on for a node with damaged files.</summary>
internal enum Mending
{
    StartEmpty,
    LoadAnyway,
}

/// <summary>Whether and how the files of one node are replaced when they are damaged, or of no use to the cluster.</summary>
internal sealed class CopyRepair(MachineDirectory machine, int index)
{
    // The directory of a move that has failed halfway.
    private string? _movingFolder;

    /// <summary>What the operator has chosen with <c>hexad mend</c>; null if nothing.</summary>
    public Mending? Ordered => Array.FindAll(Enum.GetValues<Mending>(), mending => Files.Exists(FileOf(mending))) is [var first, ..]
        ? first : null;

    /// <summary>Leaves an empty file for the node's keeper, which can delete it even if root owns it.</summary>
    public void Order(Mending mending) => Files.Open(FileOf(mending), FileMode.CreateNew, FileAccess.Write).Dispose();

    /// <summary>Finishes a move. An order ends here, since it is only for the damage that the operator has seen.</summary>
    public void PrepareStart()
    {
        if (_movingFolder is not null) SetAside.Finish(_movingFolder);
        _movingFolder = null;
        while (Ordered is { } mending) Files.Delete(FileOf(mending));
    }

    /// <summary>For a node that has ended. Its configuration and its log stay, and so do its id and its votes if they are intact.</summary>
    public AsideFolder MoveAside(NodeTrouble damage, NodeOptions options) =>
        MoveAside(options, withIdentity: damage.Kind == TroubleKind.DamagedIdentity, damage.Error,
            $"They are the {(damage.HasUnfitData ? "intact" : "damaged")} files of {machine.Nodes[index]}: {damage.Error.TrimEnd('.')}."
            + WhyKeep(damage));

    /// <summary>The same for one that the cluster has removed after the loss of its shard.</summary>
    public AsideFolder MoveRemovedAside(NodeOptions options) => MoveAside(options, withIdentity: true, "The cluster has removed it.",
        $"They are the files of {machine.Nodes[index]}, whose slots were given to others. Unless their keys have moved along, "
        + "or 'recover' has copied them, they may be the ONLY COPY.");

    /// <summary>Whether the node runs, and knows that all slots of its shard belong to others now.</summary>
    public bool HasLostAllSlots()
    {
        using var nodes = new LocalNodes(machine);
        return nodes.TryCall(machine.Nodes[index], "INFO", "durability") is { } reply
            && DurabilityStatus.Of(new InfoFields(reply.Text)) is { HasLostAllSlots: true };
    }

    /// <summary>Whether the node runs, and all shards serve without knowing its id or its address.</summary>
    public bool IsForgotten()
    {
        using var nodes = new LocalNodes(machine);
        return nodes.TryCall(machine.Nodes[index], "CLUSTER", "MYID") is { } id && DoAllShardsServeWithout(forgottenId: id.Text);
    }

    /// <summary>
    /// Whether each slot has a primary that serves, and does not count the node as in sync. Damaged records do not show reliably to which
    /// shard their node belongs, so this asks all shards, and knows the node only by its address.
    /// </summary>
    /// <param name="forgottenId">If it is given, no primary may list that id or that address at all.</param>
    public bool DoAllShardsServeWithout(string? forgottenId = null)
    {
        using var nodes = new LocalNodes(machine);
        var served = new HashSet<int>();
        List<NodeView> views = NodeSession.AllNodesOf(machine).Select(nodes.ViewsOf)
            .FirstOrDefault(static known => known.Exists(static view => view.Slots.Count > 0)) ?? [];
        foreach (NodeView primary in views.Where(static view => view.Slots.Count > 0))
        {
            if (ServingWithout(nodes, new Endpoint(primary.Host, primary.Port), forgottenId) is not { } own) return false;
            served.UnionWith(Enumerable.Range(0, Layout.SlotCount).Where(own.Slots.Has));
        }

        return served.Count == Layout.SlotCount;
    }

    private AsideFolder MoveAside(NodeOptions options, bool withIdentity, string problem, string reason)
    {
        string folder = Path.TrimEndingDirectorySeparator(options.Directory), view = options.ClusterConfigFile, dump = options.DumpFileName;
        List<string> names = [options.AppendDirName, dump, $"{dump}.backlog", $"{view}.life", $"{view}.committed", $"{view}.torn"];
        if (withIdentity) names.AddRange([view, $"{view}.records", $"{view}.facts"]);
        // A file that is replaced keeps its former content in a spare.
        names.AddRange(names.ConvertAll(static name => $"{name}.spare"));
        if (names.Find(static name => name != Path.GetFileName(name)) is { } elsewhere)
            throw new MachineException($"{problem} The service cannot set its files aside, since {elsewhere} is not in {folder}.");

        _movingFolder = folder;
        return new SetAside(machine).Move(folder, names, reason);
    }

    // The primary's view of itself; null unless it serves without this node.
    private NodeView? ServingWithout(LocalNodes nodes, Endpoint primary, string? forgottenId)
    {
        if (nodes.TryCall(primary, "INFO", "persistence", "durability") is not { } reply) return null;
        var info = new InfoFields(reply.Text);
        if (info.Number("loading") != 0 || DurabilityStatus.Of(info) is not { State: "primary" or "off" } durability) return null;

        List<NodeView> views = nodes.ViewsOf(primary);
        bool IsOther(string id) => views.Exists(view => view.Id == id && new Endpoint(view.Host, view.Port) != machine.Nodes[index]);
        IEnumerable<string> others = forgottenId is null ? durability.InSync : views.Select(static view => view.Id);
        return others.All(id => id != forgottenId && IsOther(id)) ? views.Find(static view => view.Has("myself")) : null;
    }

    private string WhyKeep(NodeTrouble damage)
    {
        if (damage.Kind == TroubleKind.DamagedIdentity)
        {
            return " If 'recover' has given their shard up, they may be the ONLY COPY of its keys: restore them first, with "
                + "'hexad restore DIRECTORY --merge', and the --only-slots that 'recover' has printed.";
        }

        return Ordered is null ? " If 'hexad mend' or 'recover' was used for their shard, they may have writes that it now lacks."
            : " They may be the LAST COPY of their shard: keep them until 'hexad restore' has brought its keys back.";
    }

    private string FileOf(Mending mending) => $"{machine.NodeFolder(index)}.{Codes.Of(mending)}";
}
