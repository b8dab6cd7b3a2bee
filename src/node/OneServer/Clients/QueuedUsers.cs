using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The user and its rights at one position in MULTI. AUTH and ACL SETUSER may run after the calls behind them.</summary>
internal sealed class QueuedUsers(CallsModule calls, SessionUser original)
{
    private const string Default = "default";

    // The beginnings of the rules of ACL SETUSER that take a right away.
    private static readonly string[] RevokingRules = ["-", "reset", "nocommands", "clearselectors", "db="];

    private readonly SessionUser _original = original;
    private HashSet<string>? _changedAfterKeys;
    private List<string>? _failedLogins;
    private bool _isPasswordInDoubt;

    public SessionUser Current { get; private set; } = original;

    /// <summary>The user as which a script runs: that of the connection, if its rights are the same.</summary>
    public SessionUser OfScript =>
        Current.Name == _original.Name || (Current.IsUnrestricted && Planned.Find(_original.Name) is { IsUnrestricted: true }
            && _original.IsUnrestricted) ? _original : Current;

    /// <summary>Whether the shards learn the rights of <see cref="OfScript"/> only after the calls with keys.</summary>
    public bool ChangesAfterKeys => _changedAfterKeys?.Contains(OfScript.Name) == true;

    /// <summary>Whether a login depends on a CONFIG SET of <c>requirepass</c>, which can fail.</summary>
    public bool HasLoginInDoubt { get; private set; }

    private PlannedUsers Planned => field ??= calls.PlanUsers();

    /// <summary>Takes the next call that the user may make. False for an AUTH or a HELLO that will fail.</summary>
    public bool Add(CommandRow row, ExecRole role, in Arguments call, ExecStage stage)
    {
        if (role == ExecRole.Hello) return TryHello(call);
        if (role == ExecRole.Auth && call.Count == 3) return TryLogIn(Encoding.Latin1.GetString(call[1]), call[2]);
        if (role == ExecRole.Auth)
            return call.Count == 2 && (Planned.HasDefaultPassword || _isPasswordInDoubt) && TryLogIn(Default, call[1]);
        if (role == ExecRole.SetsUser) Set(Encoding.Latin1.GetString(call[2]), ExecOrder.TextsOf(call, 3), stage);
        if (role == ExecRole.DeletesUsers && ExecOrder.TextsOf(call, 2) is var names && !names.Contains(Default))
            names.ForEach(Planned.Delete);
        for (int i = 3; row.Has(Traits.SetsOptions) && i < call.Count; i += 2)
            _isPasswordInDoubt |= Ascii.EqualsIgnoreCase(call[i - 1], "requirepass"u8);
        return true;
    }

    /// <summary>For a transaction that ends before its logins run. Its reply may reveal that a password is wrong.</summary>
    public void LogFailedLogins(ServingModule serving, Session session)
    {
        if (_failedLogins is null) return;
        foreach (string name in _failedLogins) PlannedUsers.LogFailure(serving, session, name);
    }

    private static bool Revokes(string rule) => !rule.Equals("resetpass", StringComparison.OrdinalIgnoreCase)
        && RevokingRules.Any(beginning => rule.StartsWith(beginning, StringComparison.OrdinalIgnoreCase));

    private void Set(string name, List<string> rules, ExecStage stage)
    {
        if (!Planned.TrySet(name, rules)) return;
        SessionUser changed = Planned.Find(name)!;
        if (name == Current.Name) Current = changed;
        if (stage == ExecStage.AfterKeys && (name != _original.Name || (!changed.IsUnrestricted && rules.Exists(Revokes))))
            (_changedAfterKeys ??= []).Add(name);
    }

    private bool TryHello(in Arguments call)
    {
        if (call.Count > 1 && call[1] is not [(byte)'2' or (byte)'3']) return false;
        int userAt = 0;
        for (int i = 2; i < call.Count; i += 2)
        {
            if (Ascii.EqualsIgnoreCase(call[i], "auth"u8) && i + 2 < call.Count) userAt = ++i;
            else if (!Ascii.EqualsIgnoreCase(call[i], "setname"u8) || i + 1 == call.Count || !CallSettings.IsName(call[i + 1]))
                return false;
        }

        return userAt == 0 || TryLogIn(Encoding.Latin1.GetString(call[userAt]), call[userAt + 1]);
    }

    private bool TryLogIn(string name, ReadOnlySpan<byte> password)
    {
        HasLoginInDoubt |= _isPasswordInDoubt && name == Default;
        SessionUser? user = Planned.Authenticate(name, password);
        if (user is null) (_failedLogins ??= []).Add(name);
        else Current = user;
        return user is not null;
    }
}
