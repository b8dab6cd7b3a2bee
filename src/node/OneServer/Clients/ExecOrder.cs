// EXEC on the port runs its calls in stages, so a call can overtake an earlier one. Mostly that changes nothing:
//
//   CLIENT SETNAME x, DEL a     DEL runs first, and does not depend on the name
//   AUTH reader x, DEL a        DEL would run with the rights of the old user, so the transaction is refused
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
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
internal sealed class ExecOrder(ServingModule serving, CallsModule calls, ExecRoles roles, Session session)
{
    // The beginnings of the options that decide what a write stores or announces.
    private static readonly string[] OptionsOfWrites =
        ["notify-keyspace-events", "proto-max-bulk-len", "hash-", "list-", "set-", "zset-", "stream-", "hll-", "ts-", "bf-", "cf-"];

    // The beginnings of the rules of ACL SETUSER that take a right away.
    private static readonly string[] RevokingRules = ["-", "reset", "nocommands", "clearselectors"];

    // The first call of each stage on which such later calls depend.
    private readonly Dictionary<(ExecStage Stage, CallKinds Dependents), CommandRow> _earlier = [];
    private CommandRow? _localQuery;
    private (CommandRow Row, Session Probe)? _login;
    private bool _tracksReads = session.Tracking is { Remembers: true };

    [Flags]
    private enum CallKinds
    {
        None = 0,
        Any = 1,
        ReadsKeys = 2,
        WritesKeys = 4,
        WritesWithoutKeys = 8,
        ListsClients = 16,
        CountsSubscribers = 32,
    }

    /// <summary>Takes the next call. Returns the earlier command that it must not overtake, or null.</summary>
    public CommandRow? Add(CommandRow row, in Arguments call, ExecStage stage, int database)
    {
        foreach (((ExecStage earlierStage, CallKinds dependents), CommandRow earlier) in _earlier)
            if (earlierStage > stage && (dependents & KindsOf(row)) != 0) return earlier;
        if (stage == ExecStage.Local && _localQuery is not null && WaitsInExec.MustBeAtomic(row)) return _localQuery;
        if (stage != ExecStage.Local && _login is { } login && DiffersFor(login.Probe, row, call, database)) return login.Row;
        if (stage == ExecStage.Keys) return null;
        if (stage == ExecStage.Local && WaitsInExec.MustWait(row)) _localQuery ??= row;
        if (DependentsOf(row, call) is not CallKinds.None and var kinds) _earlier.TryAdd((stage, kinds), row);
        if (row.Has(Traits.SwitchesTracking)) _tracksReads = false;
        if (UserNamedBy(row, call) is { } name && calls.FindUser(name) is { } user && user != session.User)
        {
            _login = (row, _login?.Probe ?? serving.Sessions.AddInternal());
            _login.Value.Probe.User = user;
        }

        return null;
    }

    private CallKinds KindsOf(CommandRow row) => CallKinds.Any
        | (row.Keys.Length > 0 && (row.Flags & (Flags.ReadOnly | Flags.RunsScript)) != 0 ? CallKinds.ReadsKeys : CallKinds.None)
        | (!row.MayWrite ? CallKinds.None : row.Keys.Length > 0 ? CallKinds.WritesKeys : CallKinds.WritesWithoutKeys)
        | (row.Group == Group.PubSub && row.Has(Traits.CoversNodes) ? CallKinds.CountsSubscribers : CallKinds.None)
        | (roles.Of(row) is ExecRole.ListsClients ? CallKinds.ListsClients : CallKinds.None);

    private CallKinds DependentsOf(CommandRow row, in Arguments call) => roles.Of(row) switch
    {
        _ when WaitsInExec.MustWait(row) && !WaitsInExec.MayRunLate(row, call) => CallKinds.Any,
        _ when row.Has(Traits.Coordinates) => CallKinds.WritesWithoutKeys,
        _ when row.Group == Group.PubSub && (row.Flags & Flags.AllowSubscribed) != 0 => CallKinds.CountsSubscribers,
        ExecRole.DescribesClient => CallKinds.ListsClients,
        ExecRole.ImportSource => CallKinds.ReadsKeys | CallKinds.WritesKeys,
        _ when row.Has(Traits.SwitchesTracking) && !_tracksReads && Ascii.EqualsIgnoreCase(call[2], "on"u8)
            && !HasArgument(call, 3, 1, ["bcast"]) => CallKinds.ReadsKeys,
        _ when row.Has(Traits.SetsOptions) && HasArgument(call, 2, 2, OptionsOfWrites) => CallKinds.WritesKeys,
        ExecRole.SetsUser when Encoding.Latin1.GetString(call[2]) == session.User?.Name && HasArgument(call, 3, 1, RevokingRules) =>
            CallKinds.Any,
        ExecRole.Hello when SwitchesProtocolLate(call) => CallKinds.Any,
        _ => CallKinds.None,
    };

    // CallSettings cannot switch the protocol in advance if an option of HELLO may fail, or if messages arrive meanwhile.
    private bool SwitchesProtocolLate(in Arguments hello) => hello.Count > 1 && hello[1].SequenceEqual(session.Resp3 ? "2"u8 : "3"u8)
        && (hello.Count > 2 || (session.Flags & SessionFlags.PubSub) != 0);

    // The commands of a script are not known in advance.
    private bool DiffersFor(Session probe, CommandRow row, in Arguments call, int database)
    {
        if ((row.Flags & Flags.RunsScript) != 0) return ((probe.Flags | session.Flags) & SessionFlags.Restricted) != 0;
        probe.Db = serving.State.Databases[database];
        return !serving.AccessControl.Allows(probe, row, call);
    }

    private string? UserNamedBy(CommandRow row, in Arguments call)
    {
        if (roles.Of(row) is ExecRole.Auth) return call.Count == 2 ? "default" : Encoding.Latin1.GetString(call[1]);
        for (int i = 2; roles.Of(row) is ExecRole.Hello && i + 2 < call.Count; i += 2)
            if (Ascii.EqualsIgnoreCase(call[i], "auth"u8)) return Encoding.Latin1.GetString(call[i + 1]);
        return null;
    }

    private static bool HasArgument(in Arguments call, int first, int step, string[] beginnings)
    {
        for (int i = first; i < call.Count; i += step)
        {
            string argument = Encoding.Latin1.GetString(call[i]);
            if (beginnings.Any(beginning => argument.StartsWith(beginning, StringComparison.OrdinalIgnoreCase))) return true;
        }

        return false;
    }
}
