// The calls with keys are one transaction, which runs at the position of the last of them. It can still be refused, so a call between them
// that cannot be undone waits for its outcome:
//
//   SET a 1, AUTH u p, GET b                  AUTH runs in order, and is undone if the transaction is refused
//   SET a 1, CONFIG SET timeout 9, GET b      CONFIG SET runs after both
//   SET a 1, ACL SETUSER me -get, GET b       so does ACL SETUSER, but GET has the rights that it will give
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>When a call of EXEC runs. Within a stage, calls keep their order.</summary>
internal enum ExecStage
{
    /// <summary>On the client's node, while the reply is written (PUBLISH).</summary>
    WithReply,

    /// <summary>When EXEC reaches it.</summary>
    InOrder,

    /// <summary>In the transaction.</summary>
    Keys,

    /// <summary>Right after the transaction.</summary>
    AfterKeys,

    /// <summary>As the last of the calls for other nodes.</summary>
    Pause,
}

/// <summary>Gives each queued call its stage, by its command and its position. What a call will reply plays no part.</summary>
internal sealed class ExecOrder
{
    private const Traits ChangesSettings = Traits.SetsOptions | Traits.ChangesNode;

    private readonly OneServerModule _port;
    private readonly Session _session;
    private readonly List<(CommandRow Row, SavedCall Call)> _calls;
    private readonly ExecStage[] _stages;

    // Positions, or -1.
    private readonly int _lastScript = -1, _lastRead = -1, _lastChange = -1, _lastFlush = -1, _lastCacheRead = -1;

    public ExecOrder(OneServerModule port, Session session, bool isWatching, bool isRestartable)
    {
        (_port, _session, _calls) = (port, session, session.Transaction!.Calls);
        _stages = new ExecStage[_calls.Count];
        ListedSlot = isWatching ? -1 : GroupedCalls.SlotOfListing(session.Transaction, port.Calls.KeySlots);
        // A script that declares no keys may compute some, and must then be atomic with the other calls.
        bool hasScriptsAndKeys = (session.Transaction.Any & Flags.RunsScript) != 0
            && _calls.Exists(static each => new CallKeys(each.Row, each.Call.Words).MoveNext());
        for (int i = 0; i < _calls.Count; i++)
        {
            (CommandRow row, SavedCall call) = _calls[i];
            if (row.Has(ChangesSettings | Traits.ChangesScriptCache | Traits.ChangesLibraries)) _lastChange = i;
            if (row.Has(Traits.EmptiesDatabase | Traits.EmptiesAllDatabases | Traits.SwapsDatabases)) _lastFlush = i;
            if (KeysEnd > 0 && Prolongs(row, call)) KeysEnd = i + 1;
            if (!isRestartable && !HasKeys(row, call) && !(hasScriptsAndKeys && port.ScriptFailures.Predicts(row, call.Words))) continue;
            (_stages[i], KeysEnd) = (ExecStage.Keys, i + 1);
            if ((row.Flags & Flags.RunsScript) != 0) _lastScript = i;
            if ((row.Flags & (Flags.ReadOnly | Flags.RunsScript)) != 0) _lastRead = i;
        }

        for (int i = 0; i < _lastRead; i++)
            BeginsTracking |= _calls[i].Row.Has(Traits.SwitchesTracking) && HasArgument(i, "on") && !HasArgument(i, "bcast");
        int keysBegin = isWatching ? 0 : Array.IndexOf(_stages, ExecStage.Keys);
        for (int i = _calls.Count - 1; i >= 0; i--)
        {
            if (_stages[i] != ExecStage.Keys) _stages[i] = StageOf(i, isAmongKeys: i >= keysBegin && i < KeysEnd);
            if (RoleOf(i) == ExecRole.ShowsScripts && i < _lastScript) _lastCacheRead = Math.Max(_lastCacheRead, i);
            if (End == 0 && _stages[i] != ExecStage.WithReply) End = i + 1;
        }
    }

    /// <summary>The slot of the key group that KEYS and SCAN list within the transaction, or -1.</summary>
    public int ListedSlot { get; }

    /// <summary>The position before which the transaction runs.</summary>
    public int KeysEnd { get; }

    /// <summary>The position from which all calls run with the reply.</summary>
    public int End { get; }

    /// <summary>Whether CLIENT TRACKING ON precedes a read.</summary>
    public bool BeginsTracking { get; }

    public ExecStage this[int index] => _stages[index];

    /// <summary>Whether a call is there to make its transaction last.</summary>
    public static bool Prolongs(CommandRow row, SavedCall call) =>
        row.ProlongsTransactionWith is { } first && call.Words.Count > 1 && Ascii.EqualsIgnoreCase(call.Words[1], first);

    public IEnumerable<string> TextsOf(int index, int first) =>
        Enumerable.Range(0, _calls[index].Call.Words.Count).Skip(first).Select(i => Encoding.Latin1.GetString(_calls[index].Call.Words[i]));

    /// <summary>The error if a call would overtake one on which its result depends; otherwise null.</summary>
    public string? Refusal(Transactions transactions)
    {
        CommandRow? usesAllKeys = null, waits = null, query = null, losesDocuments = null;
        HashSet<string>? subscribed = null;
        for (int i = 0; i < _calls.Count; i++)
        {
            ((CommandRow row, SavedCall call), ExecStage stage, ExecRole role) = (_calls[i], _stages[i], RoleOf(i));
            if (stage == ExecStage.Keys && usesAllKeys is not null) return PortErrors.AllKeysInTransaction(usesAllKeys);
            CommandRow? overtaken = stage == ExecStage.WithReply ? (WaitsInExec.MustBeAtomic(row) ? waits : null)
                : query ?? (stage == ExecStage.Keys && MayUseDocument(row) ? losesDocuments : null);
            if (overtaken is not null) return PortErrors.OutOfOrder(overtaken, row);
            if (role == ExecRole.CountsSubscribers && subscribed?.Overlaps(TextsOf(i, 2)) == true)
                return PortErrors.OutOfOrder(_calls.Find(each => _port.Roles.Of(each.Row) == ExecRole.Subscribes).Row, row);
            if (role == ExecRole.Subscribes && (_session.Flags & SessionFlags.PubSub) == 0) (subscribed ??= []).UnionWith(TextsOf(i, 1));
            if (role == ExecRole.Unsubscribes) subscribed = null;
            if (stage == ExecStage.AfterKeys && _port.RouteById[row.Id] == Route.Broadcast && (row.Flags & DataFlags.Uses) != 0)
                usesAllKeys = row;
            if (!WaitsInExec.MustWait(transactions, row, call)) continue;
            if (stage == ExecStage.AfterKeys && DeletesOrSkipsDocuments(i)) losesDocuments = row;
            if (stage == ExecStage.WithReply) waits = row;
            if (stage == ExecStage.WithReply ? !WaitsInExec.MayRunLate(row, call.Words) : !row.MayWrite) query = row;
        }

        return null;
    }

    private static bool MayUseDocument(CommandRow row) => row.Group is Group.Hash or Group.Module or Group.Generic or Group.Scripting;

    private ExecStage StageOf(int index, bool isAmongKeys)
    {
        CommandRow row = _calls[index].Row;
        Route route = _port.RouteById[row.Id];
        ExecStage apart = isAmongKeys ? ExecStage.AfterKeys : ExecStage.InOrder;
        return RoleOf(index) switch
        {
            ExecRole.Auth or ExecRole.Hello or ExecRole.Setting when index < End => ExecStage.InOrder,
            ExecRole.Tracking or ExecRole.Caching when BeginsTracking && index < _lastRead => ExecStage.InOrder,
            ExecRole.ShowsScripts when index < Math.Max(_lastChange, _lastScript) => apart,
            ExecRole.ShowsNode when index < _lastChange => apart,
            _ when row.Has(Traits.SwitchesPause) => ExecStage.Pause,
            // A script may publish too.
            _ when row.Has(Traits.NamesChannel) && index < _lastScript => ExecStage.Keys,
            _ when route is Route.Broadcast or Route.WrittenShards => apart,
            _ when (route == Route.AnyPrimary || CommandRouting.LeadsToKeys(route)) && !_port.IsServingPrimary => apart,
            _ when route == Route.Script && index < Math.Max(_lastChange, _lastCacheRead) => apart,
            _ when row.Has(Traits.Coordinates) && index < _lastFlush => apart,
            _ => ExecStage.WithReply,
        };
    }

    private bool DeletesOrSkipsDocuments(int index) => RoleOf(index) switch
    {
        ExecRole.DropsIndex => HasArgument(index, "dd"),
        ExecRole.DeletesDocuments => !HasArgument(index, "keepdocs"),
        _ => HasArgument(index, "skipinitialscan"),
    };

    private bool HasKeys(CommandRow row, SavedCall call) => CommandRouting.LeadsToKeys(_port.RouteById[row.Id])
        ? CommandRouting.SlotOf(row, call.Words, _port.Calls.KeySlots) != CommandRouting.NoSlot
        : ListedSlot >= 0 && row.Has(Traits.ListsKeys);

    private ExecRole RoleOf(int index) => _port.Roles.Of(_calls[index].Row);

    private bool HasArgument(int index, string text) => TextsOf(index, 2).Contains(text, StringComparer.OrdinalIgnoreCase);
}
