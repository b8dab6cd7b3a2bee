// EXEC on the port runs its calls in stages, so a call can overtake an earlier one. Mostly that changes nothing:
//
//   CLIENT TRACKING ON, DEL a     DEL runs first, and is not tracked anyway
//   CLIENT TRACKING ON, GET a     GET would not be tracked, so the transaction is refused
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>When a call of EXEC runs. Within a stage, calls keep their order.</summary>
internal enum ExecStage
{
    /// <summary>Calls for other nodes that precede the first call with keys, if no key is watched.</summary>
    BeforeKeys,

    /// <summary>The calls with keys, as one transaction.</summary>
    Keys,

    /// <summary>The remaining calls for other nodes.</summary>
    AfterKeys,

    /// <summary>Calls for the client's node, such as SELECT and PUBLISH, while the reply is written.</summary>
    Local,
}

/// <summary>Finds a call that would overtake one on which it depends.</summary>
internal sealed class ExecOrder(ServingModule serving, ExecRoles roles, Session session)
{
    // The beginnings of the options that decide what a write stores or announces, and the commands that they concern.
    private static readonly (string Beginning, Group[] Groups)[] OptionsOfWrites =
    [
        ("notify-keyspace-events", Enum.GetValues<Group>()), ("proto-max-bulk-len", [Group.String, Group.Bitmap]), ("hash-", [Group.Hash]),
        ("list-", [Group.List]), ("set-", [Group.Set]), ("zset-", [Group.SortedSet, Group.Geo]), ("stream-", [Group.Stream]),
        ("hll-", [Group.HyperLogLog]), ("ts-", [Group.Module]), ("bf-", [Group.Module]), ("cf-", [Group.Module]),
    ];

    // The first call of each stage on which such later calls depend.
    private readonly Dictionary<(ExecStage Stage, CallKinds Dependents), CommandRow> _earlier = [];
    private HashSet<OptionId>? _changedOptions;
    private HashSet<Group>? _reconfiguredGroups;
    private HashSet<string>? _changedChannels;
    private CommandRow? _localQuery;
    private bool _tracksReads = session.Tracking is { Remembers: true }, _beginsOptIn;

    [Flags]
    private enum CallKinds
    {
        None = 0,
        HasKeys = 1,
        HasNoKeys = 2,
        ReadsKeys = 4,
        WritesReconfigured = 8,
        ChangesIndexes = 16,
        ListsClients = 32,
        ShowsChannels = 64,
        ShowsChangedChannels = 128,
        CountsPatterns = 256,
    }

    private bool IsSubscribed => (session.Flags & SessionFlags.PubSub) != 0;

    public static List<string> TextsOf(in Arguments call, int first)
    {
        List<string> texts = [];
        for (int i = first; i < call.Count; i++) texts.Add(Encoding.Latin1.GetString(call[i]));
        return texts;
    }

    /// <summary>Takes the next call. Returns the earlier command that it must not overtake, or null.</summary>
    public CommandRow? Add(CommandRow row, SavedCall call, ExecStage stage)
    {
        foreach (((ExecStage earlierStage, CallKinds dependents), CommandRow earlier) in _earlier)
            if (earlierStage > stage && (dependents & KindsOf(row, call.Words)) != 0) return earlier;
        if (stage == ExecStage.Local && _localQuery is not null && WaitsInExec.MustBeAtomic(row)) return _localQuery;
        if (stage == ExecStage.Keys) return null;
        bool mustWait = WaitsInExec.MustWait(serving.Transactions, row, call);
        if (stage == ExecStage.Local && mustWait) _localQuery ??= row;
        CallKinds kinds = mustWait && !MayRunLate(row, call.Words, stage) ? CallKinds.HasKeys | CallKinds.HasNoKeys
            : DependentsOf(row, call.Words, stage);
        if (kinds != CallKinds.None) _earlier.TryAdd((stage, kinds), row);
        return null;
    }

    private static bool HasArgument(in Arguments call, int first, string word) =>
        TextsOf(call, first).Contains(word, StringComparer.OrdinalIgnoreCase);

    // A replica sends a change of an index to a primary, where it may always wait.
    private bool MayRunLate(CommandRow row, in Arguments call, ExecStage stage) => roles.Of(row) switch
    {
        _ when stage == ExecStage.Local => WaitsInExec.MayRunLate(row, call),
        ExecRole.DropsIndex => !HasArgument(call, 2, "dd"),
        ExecRole.DeletesDocuments => HasArgument(call, 2, "keepdocs"),
        _ => !HasArgument(call, 2, "skipinitialscan"),
    };

    private CallKinds KindsOf(CommandRow row, in Arguments call) => roles.Of(row) switch
    {
        _ when row.Keys.Length > 0 => ((row.Flags & (Flags.ReadOnly | Flags.RunsScript)) != 0 ? CallKinds.ReadsKeys : CallKinds.None)
            | (WritesReconfigured(row) ? CallKinds.WritesReconfigured : CallKinds.None),
        ExecRole.ListsClients => CallKinds.ListsClients,
        ExecRole.CountsPatterns => CallKinds.CountsPatterns,
        ExecRole.CountsSubscribers when _changedChannels?.Overlaps(TextsOf(call, 2)) != true => CallKinds.ShowsChannels,
        ExecRole.CountsSubscribers or ExecRole.ListsChannels => CallKinds.ShowsChannels | CallKinds.ShowsChangedChannels,
        _ => row.MayWrite && !row.Has(Traits.ChangesLibraries) ? CallKinds.ChangesIndexes : CallKinds.None,
    } | (row.Keys.Length > 0 ? CallKinds.HasKeys : CallKinds.HasNoKeys);

    // Scripts, and commands such as RESTORE, store values of any type.
    private bool WritesReconfigured(CommandRow row) => row.MayWrite && _reconfiguredGroups is { } groups
        && (groups.Contains(row.Group) || row.Group == Group.Scripting || (row.Group == Group.Generic && (row.Flags & Flags.DenyOom) != 0));

    private CallKinds DependentsOf(CommandRow row, in Arguments call, ExecStage stage) => roles.Of(row) switch
    {
        _ when row.Has(Traits.Coordinates) => CallKinds.ChangesIndexes,
        _ when row.Has(Traits.SwitchesTracking) => AddTracking(call),
        _ when row.Has(Traits.SetsOptions) => AddOptions(call, stage),
        ExecRole.Unsubscribes or ExecRole.UnsubscribesFromPatterns when !IsSubscribed => CallKinds.None,
        ExecRole.Subscribes or ExecRole.Unsubscribes => AddChannels(call),
        ExecRole.SubscribesToPatterns or ExecRole.UnsubscribesFromPatterns => CallKinds.CountsPatterns,
        ExecRole.DescribesClient => CallKinds.ListsClients,
        ExecRole.Caching when _beginsOptIn => CallKinds.ReadsKeys,
        ExecRole.ImportSource when (serving.State.Options.ImportMode || _changedOptions?.Contains(OptionId.ImportMode) == true)
            && HasArgument(call, 2, (session.Flags & SessionFlags.ImportSource) == 0 ? "on" : "off") => CallKinds.HasKeys,
        // While a call for all nodes runs in the new protocol, messages would arrive in it too.
        ExecRole.Hello when IsSubscribed && call.Count > 1 && call[1] is [(byte)'2'] => CallKinds.HasNoKeys,
        _ => CallKinds.None,
    };

    private CallKinds AddTracking(in Arguments call)
    {
        bool isOn = Ascii.EqualsIgnoreCase(call[2], "on"u8);
        _tracksReads &= isOn;
        _beginsOptIn = isOn && HasArgument(call, 3, "optin");
        return !isOn || _tracksReads || _beginsOptIn || HasArgument(call, 3, "bcast") ? CallKinds.None : CallKinds.ReadsKeys;
    }

    private CallKinds AddChannels(in Arguments call)
    {
        (_changedChannels ??= []).UnionWith(TextsOf(call, 1));
        return call.Count == 1 ? CallKinds.ShowsChannels : CallKinds.ShowsChangedChannels;
    }

    private CallKinds AddOptions(in Arguments call, ExecStage stage)
    {
        List<string> texts = TextsOf(call, 2);
        _changedOptions ??= [];
        for (int i = 0; i + 1 < texts.Count; i += 2)
        {
            if (NodeOptions.Find(texts[i]) is not { } option) continue;
            if (serving.State.Options.GetText(option) != texts[i + 1]) _changedOptions.Add(option.Id);
            if (stage != ExecStage.AfterKeys || !_changedOptions.Contains(option.Id)) continue;
            foreach ((string beginning, Group[] groups) in OptionsOfWrites)
                if (texts[i].StartsWith(beginning, StringComparison.OrdinalIgnoreCase)) (_reconfiguredGroups ??= []).UnionWith(groups);
        }

        return CallKinds.WritesReconfigured;
    }
}
