namespace Hexad.Core;

/// <summary>
/// The commands that the errors and the log of a node name. The operator of <c>hexad create</c> has verbs, others the cluster tool.
/// </summary>
public sealed class NodeAdvice
{
    /// <summary>Ends a move of a slot key by key. The shards of <c>hexad create</c> are durable, and have no such moves.</summary>
    public const string EndOpenMove = $"{Tool} fix";

    /// <summary>Shows such moves.</summary>
    public const string ShowOpenMoves = $"{Tool} check";

    private const string Tool = "hexad cli --cluster";

    public static readonly NodeAdvice ByHand = new(), OnMachine = new();

    private NodeAdvice()
    {
    }

    public string Recover => Choose($"{Tool} recover HOST:PORT", "hexad recover");

    public string AcceptLostSlots => Choose($"{Tool} fix", "hexad recover");

    public string ShowTransactions => Choose($"{Tool} check", "hexad recover --dry-run");

    public string MoveSlots => Choose($"{Tool} reshard", "hexad rebalance");

    public string ChangeShard => Choose(Tool, "hexad scale");

    public string AddReplica => Choose($"{Tool} add-node NEW:PORT OTHER:PORT --cluster-slave", "hexad scale --replicas COUNT");

    public string RemoveLost => Choose($"{Tool} del-node", "hexad drain IP --lost");

    public string LogChanges => Choose($"{Tool} changes", "hexad changes on");

    public string Restore => Choose($"{Tool} restore", "hexad restore");

    /// <summary>An option of <see cref="Restore"/>.</summary>
    public string OnlyMissing => Choose("--cluster-only-missing", "--merge");

    /// <summary>Sentences with the way back into the cluster, for a node that has lost its identity.</summary>
    public string Rejoin => Choose(
        $"Move the node's directory aside, start it with an empty one, and add it with: {AddReplica}. If its shard does not serve, run "
        + $"{Tool} recover OTHER:PORT first.",
        "The service rebuilds this node if its shard serves. Otherwise, see hexad status.");

    public string ForgetReader(string address, string id) => Choose($"{Tool} readers {address} remove {id}", $"hexad changes forget {id}");

    public string AddKeyGroup(string address, string group) =>
        Choose($"{Tool} key-groups {address} add {group} --cluster-move-keys", $"hexad key-groups add {group} --move-keys");

    public string FinishKeyMove(string address) =>
        Choose($"{Tool} key-groups {address} --cluster-move-keys", "hexad key-groups --move-keys");

    private string Choose(string byHand, string onMachine) => this == OnMachine ? onMachine : byHand;
}
