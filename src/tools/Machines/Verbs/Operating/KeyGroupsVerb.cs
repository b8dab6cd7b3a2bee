using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad key-groups</c></summary>
internal static class KeyGroupsVerb
{
    private static readonly Flag[] ToolFlags =
    [
        new("--move-keys", "", "Moves the keys that get another slot, while their calls pause; alone, finishes an interrupted move"),
        new("--delete-keys", "", "Deletes the keys that would get another slot"),
        new("--allow-eviction", "", "Continues even if their new shard would have to evict keys"),
    ];

    public static readonly MachineCommand Command = new(MachineVerbs.KeyGroups, "[add GROUP…|remove NAME]", """
        Lists or changes the prefixes whose keys stay on one shard.
        A group is NAME=PREFIX,PREFIX…, or 'known' for those of BullMQ, RQ, Dramatiq and other job queues.
        """, [.. ToolFlags, .. ToolCall.Flags], Run)
    { Example = "add shop=cart:,order: --move-keys\nremove shop --move-keys --dry-run", MaxArguments = int.MaxValue };

    private static int Run(CommandLine line)
    {
        if (line.Arguments is not ([] or ["add", _, ..] or ["remove", _]))
            throw MachineException.Usage("Name what to do: add NAME=PREFIX, or remove NAME.");
        if (line.Machine.IsSingleShard) line.Print("A single shard keeps all keys together. Key groups matter only once it is resharded.");
        if (line.Arguments is not []) line.ShowProgress("Changing the key groups");
        if (line.Arguments is not [] && !line.Has(ToolCall.DryRun.Name))
        {
            using NodeSession node = NodeSession.ToCluster(line.Machine);
            new OperationGate(line, node, OperationKind.KeyMove).Pass();
        }

        return ToolCall.Of(line, ToolFlags).Run("key-groups", ToolCall.AnyMember(line), line.Arguments);
    }
}
