using System.Text;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.Engine;

/// <summary>The records that a node of a cluster stores beside its keys.</summary>
internal static class RecordKinds
{
    public static RecordKind[] Of(IOpenTransactions transactions, IStandby standby, IChangeMarks marks, RecordKind document) =>
    [
        new(RdbFacts.TransactionName, "the record of a transaction across shards", transactions.EncodeRecords, transactions.TryLoad)
        {
            Command = ["CLUSTER", "SYNCTXN", "STORE"],
            Clear = transactions.Clear,
        },
        new(RdbFacts.StandbyName, "the record of a standby", standby.EncodeRecords, standby.TryLoad)
        {
            Command = ["CLUSTER", "SYNCSTANDBY"],
            Clear = standby.Clear,
        },
        // Each increment begins with the last mark. Clearing it would end the log, and delete history that a full copy must leave.
        new(RdbFacts.ChangeMarkName, "the mark of the log of changes",
            () => marks.BeginSnapshot() is [_, ..] mark ? [Encoding.Latin1.GetBytes(mark)] : [],
            records => marks.TryLoad(records is [.., var last] ? Encoding.Latin1.GetString(last) : "")),
        document,
    ];
}
