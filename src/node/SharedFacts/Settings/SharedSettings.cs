using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.SharedFacts;

/// <summary>Turns the commands that change users and options into changes of the document, and runs one at a time.</summary>
public sealed class SharedSettings : ISharedSettings
{
    private const int MaxWaiting = 256, StallMs = 1_000;

    private readonly ServingModule _serving;
    private readonly UserTable _users;
    private readonly CallsModule _calls;
    private readonly Amendments _amendments;
    private readonly NodeCopy _copy;
    private readonly Queue<SettingsChange> _changes = new();
    private readonly HashSet<Session> _local = [];
    private MonotonicMs _advancedAt;
    private int _stalls;

    internal SharedSettings(ServingModule serving, UserTable users, CallsModule calls, Amendments amendments, NodeCopy copy)
    {
        (_serving, _users, _calls, _amendments, _copy) = (serving, users, calls, amendments, copy);
        serving.Sessions.Ended += session => _local.Remove(session);
    }

    /// <inheritdoc/>
    public bool Takes(Session session) => _serving.State.SharesSettings && !_local.Contains(session);

    /// <inheritdoc/>
    public void SetUser(Session session, string name, IReadOnlyList<string> rules) =>
        Change(session, (document, values) => PlanUser(document, values, name, rules));

    /// <inheritdoc/>
    public void DeleteUsers(Session session, IReadOnlyCollection<string> names)
    {
        int count = 0;
        Change(session, (document, values) =>
        {
            foreach (string name in names) values[SettingEntries.User + name] = null;
            count = values.Keys.Count(document.Entries.ContainsKey);
            return null;
        }, reply => reply.Integer(count));
    }

    /// <inheritdoc/>
    public void ReplaceUsers(Session session, IReadOnlyDictionary<string, UserRights> rights) => Change(session, (document, values) =>
    {
        // A file without the default user leaves it: requirepass of this node may be a revoked password.
        foreach ((string name, _) in document.Under(SettingEntries.User))
            if (name != UserTable.DefaultName) values[SettingEntries.User + name] = null;
        foreach ((string name, UserRights ofUser) in rights) values[SettingEntries.User + name] = $"{ofUser}";
        return null;
    });

    /// <summary>CONFIG SET. <c>requirepass</c> changes the default user, so that no password is stored as text.</summary>
    public void SetOptions(Session session, IReadOnlyList<(OptionRow Row, string Text)> options) => Change(session, (document, values) =>
    {
        string? error = null;
        foreach ((OptionRow row, string text) in options)
        {
            string value = SettingEntries.ValueOf(text);
            if (row.CanBeShared) values[SettingEntries.Option + row.Name] = value;
            else error = PlanUser(document, values, UserTable.DefaultName, ["resetpass", value.Length == 0 ? "nopass" : ">" + value]);
        }

        return error;
    });

    /// <summary>Sets options while an entry has a value. The plan runs again after another change, so it undoes no later one.</summary>
    public void SetOptionsIf(Session session, string entry, string value, IReadOnlyDictionary<string, long> options) =>
        Change(session, (document, values) =>
        {
            if (document[entry] != value) return "STALE Another step has replaced this one";
            foreach ((string name, long number) in options) values[SettingEntries.Option + name] = $"{number}";
            return null;
        });

    internal void KeepLocal(Session session) => _local.Add(session);

    /// <summary>A change that a standby repeats. <paramref name="done"/> gets an error, or null.</summary>
    internal void ChangeAsSource(SettingsPlan plan, Action<string?> done) => Enqueue(plan, client: null, done);

    /// <summary>Shares these users and options. Other users are deleted.</summary>
    internal void SwitchOn(Session session, Dictionary<string, string?> entries, bool replacesShared) => Run(session, (document, values) =>
    {
        if (SettingEntries.AreShared(document) && !replacesShared) return null;
        foreach ((string name, _) in document.Under(SettingEntries.User)) values[SettingEntries.User + name] = null;
        foreach ((string name, string? value) in entries) values[name] = value;
        values[SettingEntries.Revision] = document[SettingEntries.Revision] ?? "";
        if (replacesShared) values[SharedDocument.ToolPrefix + SharedDocument.HadUsers] = "yes";
        return null;
    });

    internal void SwitchOff(Session session) => Run(session, static (document, values) =>
    {
        foreach (string name in document.Entries.Keys.Where(SettingEntries.IsSetting)) values[name] = null;
        if (SettingEntries.AreShared(document)) values[SharedDocument.ToolPrefix + SharedDocument.HadUsers] = "yes";
        values[SettingEntries.Revision] = values[Holders.Entry] = null;
        return null;
    });

    private string? PlanUser(SharedDocument document, Dictionary<string, string?> values, string name, IReadOnlyList<string> rules)
    {
        string? stored = document[SettingEntries.User + name];
        UserRights? present = stored is null ? null : _users.Parse(stored);
        if (stored is not null && present is null) return "ERR This user has a rule that only a newer node knows. Change it there";
        if (_users.PlanFrom(present, rules, out string error) is not { } rights) return "ERR " + error;
        values[SettingEntries.User + name] = $"{rights}";
        return null;
    }

    private void Change(Session session, SettingsPlan plan, Action<ReplyWriter>? success = null) => Run(session, (document, values) =>
        SettingEntries.AreShared(document) ? plan(document, values) : "TRYAGAIN Shared settings have just been switched off", success);

    // While the queue stalls, as in a failover, a client may give up, repeat its change on another node, and then revoke it. Its closed
    // connection looks like one that has only ended its input, so the rule holds for all clients.
    private SettingsPlan UnlessOvertaken(SettingsPlan plan)
    {
        if (_changes.Count == 0) _advancedAt = _serving.State.Now.Monotonic;
        (int stallsBefore, string? revisionBefore) = (_stalls, _copy.Document[SettingEntries.Revision]);
        return (document, values) =>
        {
            if (_serving.State.Now.Monotonic >= _advancedAt + StallMs) _stalls++;
            _advancedAt = _serving.State.Now.Monotonic;
            bool isOvertaken = document[SettingEntries.Revision] is { } revision && revision != revisionBefore
                && !revision.EndsWith($"@{_calls.Myself.Id}", StringComparison.Ordinal);
            return isOvertaken && _stalls > stallsBefore
                ? "TRYAGAIN This change has waited through an outage, and another one has come first. Nothing was changed"
                : plan(document, values);
        };
    }

    private void Run(Session session, SettingsPlan plan, Action<ReplyWriter>? success = null)
    {
        string? refusal = _changes.Count >= MaxWaiting ? $"TRYAGAIN {MaxWaiting} changes of shared settings wait on this node already"
            : _serving.Transactions.Running is not null && !WaitsInExec.Allows(_serving.Transactions, session, mayRunLate: true)
                ? "ERR A change of shared settings waits for other nodes, so it cannot run before calls with keys. Send it outside MULTI"
                : null;
        if (refusal is not null)
        {
            if ((session.Flags & SessionFlags.Blocked) != 0) session.EndWait(reply => reply.Error(refusal));
            else _serving.Dispatcher.ReplyTo(session).Error(refusal);
            return;
        }

        session.Wait();
        Enqueue(plan, session, error =>
        {
            if (error is null) session.EndWait(success ?? (static reply => reply.Ok()));
            else session.EndWait(reply => reply.Error(Encoding.Latin1.GetBytes(error.Replace('\r', ' ').Replace('\n', ' '))));
        });
    }

    private void Enqueue(SettingsPlan plan, Session? client, Action<string?> done)
    {
        var audit = new UserAudit(_serving.State, client);
        NodeAdvice advice = _serving.State.Options.Advice;
        _changes.Enqueue(new SettingsChange(_calls, _amendments, _copy, UnlessOvertaken(plan), audit, advice, error =>
        {
            done(error);
            _changes.Dequeue();
            if (_changes.TryPeek(out SettingsChange? next)) next.Begin();
        }));
        if (_changes.Count == 1) _calls.Soon(_changes.Peek().Begin);
    }
}
