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

/// <summary>Whether and how the files of one node are replaced when they are damaged.</summary>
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
    public AsideFolder MoveAside(NodeTrouble damage, NodeOptions options)
    {
        string folder = Path.TrimEndingDirectorySeparator(options.Directory), view = options.ClusterConfigFile, dump = options.DumpFileName;
        List<string> names = [options.AppendDirName, dump, $"{dump}.backlog", $"{view}.life", $"{view}.committed", $"{view}.torn"];
        if (damage.Kind == TroubleKind.DamagedIdentity) names.AddRange([view, $"{view}.records", $"{view}.facts"]);
        // A file that is replaced keeps its former content in a spare.
        names.AddRange(names.ConvertAll(static name => $"{name}.spare"));
        if (names.Find(static name => name != Path.GetFileName(name)) is { } elsewhere)
            throw new MachineException($"{damage.Error} The service cannot set its files aside, since {elsewhere} is not in {folder}.");

        _movingFolder = folder;
        string state = damage.HasUnfitData ? "intact" : "damaged";
        return new SetAside(machine).Move(folder, names,
            $"They are the {state} files of {machine.Nodes[index]}: {damage.Error.TrimEnd('.')}.{WhyKeep(damage)}");
    }

    /// <summary>
    /// Whether each slot has a primary that serves, and does not count the node as in sync. Damaged records do not show reliably to which
    /// shard their node belongs, so this asks all shards, and knows the node only by its address.
    /// </summary>
    public bool DoAllShardsServeWithout()
    {
        using var nodes = new LocalNodes(machine);
        var served = new HashSet<int>();
        List<NodeView> views = NodeSession.AllNodesOf(machine).Select(nodes.ViewsOf)
            .FirstOrDefault(static known => known.Exists(static view => view.Slots.Count > 0)) ?? [];
        foreach (NodeView primary in views.Where(static view => view.Slots.Count > 0))
        {
            if (ServingWithout(nodes, new Endpoint(primary.Host, primary.Port)) is not { } own) return false;
            served.UnionWith(Enumerable.Range(0, Layout.SlotCount).Where(own.Slots.Has));
        }

        return served.Count == Layout.SlotCount;
    }

    // The primary's view of itself; null unless it serves without the damaged node.
    private NodeView? ServingWithout(LocalNodes nodes, Endpoint primary)
    {
        if (nodes.TryCall(primary, "INFO", "persistence", "durability") is not { } reply) return null;
        var info = new InfoFields(reply.Text);
        if (info.Number("loading") != 0 || DurabilityStatus.Of(info) is not { State: "primary" or "off" } durability) return null;

        List<NodeView> views = nodes.ViewsOf(primary);
        bool IsOther(string id) => views.Exists(view => view.Id == id && new Endpoint(view.Host, view.Port) != machine.Nodes[index]);
        return durability.InSync.All(IsOther) ? views.Find(static view => view.Has("myself")) : null;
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
