using Hexad.Calls;
using Hexad.Commands;

namespace Hexad.OneServer;

/// <summary>The errors in which the port differs from one server.</summary>
internal static class PortErrors
{
    public const string CrossSlot = "CROSSSLOT Keys in request don't hash to the same slot";
    public const string SortPattern = "CROSSSLOT The patterns of SORT must name keys in the slot of its other keys" + Hint;
    public const string LinkedKeys = "CROSSSLOT A key that is linked to others cannot leave their slot" + Hint;

    public const string LocksNodesOut =
        "ERR Nothing was changed, since the nodes could no longer call each other. " + CallAccess.Advice
        + ". CONFIG SET can set requirepass and masterauth together";

    public const string WatchedKeyChanged = "ERR Command not executed: a watched key has changed";

    // Client libraries compare it.
    public const string ClusterHidden = "ERR This instance has cluster support disabled";

    private const string Hint = ". Give the keys the same hash tag, as in {user1}:a and {user1}:b";

    public static string NeedsOrdinaryPort(CommandRow row) =>
        $"ERR {NameOf(row)} concerns one shard, and is not available on primary-port. Connect to the ordinary port of a node";

    public static string OwnOption(string name) =>
        $"ERR CONFIG SET failed (possibly related to argument '{name}') - it belongs to one node: use the port of that node";

    public static string AllKeysInTransaction(CommandRow row) =>
        $"CROSSSLOT {NameOf(row)} uses all keys. In a transaction it must follow all commands with keys, or precede them without WATCH";

    public static string OutOfOrder(CommandRow earlier, CommandRow later) => Aborted(
        $"on a sharded cluster, {NameOf(earlier)} cannot run before {NameOf(later)} in a transaction. Send it outside MULTI");

    public static string TooLarge(CommandRow row, long maxBytes) =>
        $"ERR {NameOf(row)} would move more than {maxBytes} bytes of arguments or values between slots (cluster-transaction-max-bytes)"
        + Hint;

    public static string TooManyKeys(CommandRow row) =>
        $"ERR {NameOf(row)} can wait for at most {BlockedCall.MaxKeys} keys in several slots" + Hint;

    public static string Unreadable(string? fault) => $"ERR This node cannot read a value of another node: {fault ?? "it is incomplete"}";

    public static string Aborted(string error) => Serving.Transactions.Aborted(error);

    public static string NameOf(CommandRow row) => row.FullName.ToUpperInvariant().Replace('|', ' ');
}
