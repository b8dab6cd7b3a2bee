using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Gives a primary the function libraries of another node, in place of its own.</summary>
public static class FunctionCopy
{
    /// <summary>False after an error of one of the two nodes.</summary>
    public static bool Run(ClusterNode from, ClusterNode to)
    {
        if (!from.Knows("function")) return true;
        if (!from.Ask(out Reply dump, "FUNCTION", "DUMP")) return false;
        byte[][] restore = ["FUNCTION"u8.ToArray(), "RESTORE"u8.ToArray(), dump.Bytes, "FLUSH"u8.ToArray()];
        // A standby's shard that has had slots before refuses the write, and copies the functions from the shard of slot 0 by itself.
        return to.CallAll([restore], isAccepted: _ => IsInStandby(from)) is not null;
    }

    private static bool IsInStandby(ClusterNode node) => node.TryRequest(out Reply status, out _, "CLUSTER", "STANDBY", "STATUS")
        && StandbyStatus.Of(name => status.Find(name)?.Text) is { IsStandby: true };
}
