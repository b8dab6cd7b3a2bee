// The users of a manually configured standby follow its source. On machines, the service does that.
//
// The standby's primary of slot 0 asks that of the source, and stores SourceUsers in the document. With shared settings, the same
// amendment changes the users. Otherwise each node changes its own, also after a start. After a promotion, that primary stores how its
// own users of the same names change while it runs, and the other nodes follow those. No node gets back what was removed from
// its files (FiledGrants).
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Standby;

namespace Hexad.SharedFacts;

/// <summary>Repeats in a standby how the users of its source change. What the standby has changed itself stays.</summary>
internal sealed class UserFollowing(
    NodeState node, ServingModule serving, UserTable users, CallsModule calls, StandbyModule standby, NodeCopy copy,
    SharedSettings settings)
{
    private const int RoundMs = 1_000;

    private SourceLink? _link;
    private SourceUsers? _applied;
    private MonotonicMs _roundAt;
    private bool _isStoring;
    private string? _refusal, _appliedText;

    // The users of this node when it last followed or stored.
    private ListedUser[] _settled = [];
    private (string? Text, ListedUser[] Own)? _stored;

    // The users that its files had when it last loaded or saved them.
    private ListedUser[]? _filed;

    private ListedUser[] Own => SourceUsers.UsersIn(users.All.Select(static user => $"{user}"));

    private string? UsedLogin => users.NodeLogin.Digest is { } digest ? "#" + Convert.ToHexStringLower(digest) : null;

    /// <summary>Answers <see cref="SourceLink.UsersTopic"/> in a source.</summary>
    public void List(IncomingRpc rpc)
    {
        IEnumerable<string> lines = users.All.Select(static user => $"{user}").Concat(_applied?.RevokedLines ?? []);
        if (users.AreUnconfirmed) rpc.Fail("TRYAGAIN The users of this node may be outdated");
        else rpc.RespondAtOnce(Encoding.Latin1.GetBytes(string.Join('\n', lines)));
    }

    public void Upkeep()
    {
        if (node.Options.Advice == NodeAdvice.OnMachine) return;
        _link?.Tick();
        if (node.Now.Monotonic < _roundAt) return;
        _roundAt = node.Now.Monotonic + RoundMs;
        bool leads = calls.OwnerOf(0) is { IsMyself: true } && node.Phase == NodePhase.Ready;
        if (_applied is not { HasEnded: true } || copy.Document[SourceUsers.Entry] != _appliedText) ApplyHere();
        Ask(leads && standby.Role.Role.IsStandby() ? standby.Role.Source : null);
        if (leads && !standby.Role.Role.IsStandby()) StoreIfDue(EndFollowing);
    }

    /// <summary>Changes the users of this node, unless they are shared.</summary>
    public void ApplyHere()
    {
        _filed ??= Own;
        if (SourceUsers.Parse(copy.Document[SourceUsers.Entry]) is not { } source) return;
        FiledGrants known = FiledGrants.Parse(copy.FiledGrants).With(_filed, source);
        if (_applied is null && known.AreCurrent) known = known.With([.. source.Present.Select(it => DroppedAtStart(it, source))], source);
        copy.Remember(known);
        ListedUser[] before = _applied is { } last && (source.HasEnded || last.Pairing == source.Pairing) ? last.Present : source.First;
        HashSet<string> unstored = _applied is null ? [] : SourceUsers.Differing(Own, _settled);
        (_applied, _appliedText) = (source, copy.Document[SourceUsers.Entry]);
        // What this node has stored from its own users may be older than those.
        ListedUser[]? stored = _stored?.Text == _appliedText ? _stored?.Own : null;
        _stored = null;
        if (stored is null && !SettingEntries.AreShared(copy.Document)) Follow(source, before, known.RemovedFrom(_filed));
        _settled = stored ?? SourceUsers.Replace(Own, unstored, _settled);
    }

    /// <summary>Takes <see cref="UserTable.Filed"/>.</summary>
    public void NoteFiled(string[] lines)
    {
        _filed = SourceUsers.UsersIn(lines);
        if (_applied is { } source) copy.Remember((FiledGrants.Parse(copy.FiledGrants) with { AreCurrent = true }).With(_filed, source));
    }

    // As in Redis, a start drops what was granted after the files were current. What has replaced a revoked grant stays.
    private ListedUser DroppedAtStart(ListedUser present, SourceUsers source)
    {
        if (Array.Find(_filed!, it => it.Name == present.Name) is not { } filed) return present;
        bool isWider = users.Parse(present.Permissions) is { } rights && users.Parse(filed.Permissions)?.AreWithin(rights) == true;
        bool isReplaced = present.Logins != ListedUser.NoPassword
            && filed.EachLogin.Any(login => source.Revoked.Contains($"{filed.Name} {login}"));
        return present with { Logins = isReplaced ? "" : present.Logins, Permissions = isWider ? present.Permissions : filed.Permissions };
    }

    private void Follow(SourceUsers source, ListedUser[] before, HashSet<string> removed)
    {
        foreach ((string name, UserRights? rights) in Changes(source, before, Own, removed))
        {
            if (rights is null) users.Delete(name);
            else users.Set(name, rights);
            node.Host.Log(LogLevel.Notice, AuditText.OfSource(rights is null ? AuditText.Deleted(name) : AuditText.Set(name)));
        }
    }

    private string? EndFollowing(SharedDocument document, Dictionary<string, string?> values)
    {
        // A node that has missed a revocation would erase it, so it follows first.
        if (document[SourceUsers.Entry] != _appliedText || _applied is not { } known) return null;
        ListedUser[] own = Own;
        string? text = SettingEntries.AreShared(document) ? null : known.AfterPromotion(own, _settled).Encode();
        if (text == _appliedText) _settled = own;
        else (values[SourceUsers.Entry], _stored) = (text, (text, own));
        return null;
    }

    private void Ask(StandbySource? source)
    {
        Endpoint address = source is null ? Endpoint.None : new Endpoint(source.Host, source.Port);
        SourcePin? pin = source is null ? null : new SourcePin(source.Identity, source.Era);
        if (_link is not null && (_link.Address != address || _link.Pin != pin))
        {
            _link.Dispose();
            _link = null;
        }

        if (source is null) return;
        _link ??= new SourceLink(node, serving, address, static _ => { }) { Pin = pin };
        string pairing = $"{source.Reader} {source.Identity}";
        if (!_link.IsBusy) _link.ListUsers(lines => Take(pairing, lines));
    }

    private void Take(string pairing, string[] listed)
    {
        ListedUser[] present = SourceUsers.UsersIn(listed);
        if (present is [] || !standby.Role.Role.IsStandby()) return;
        StoreIfDue(Plan);

        string? Plan(SharedDocument document, Dictionary<string, string?> values)
        {
            SourceUsers known = SourceUsers.Parse(document[SourceUsers.Entry]) ?? new SourceUsers("", [], [], []);
            if (known.Pairing != pairing) known = known.PairedAnew(pairing, listed);
            SourceUsers next = known.With(present);
            if (next.Encode() is var text && text != document[SourceUsers.Entry]) values[SourceUsers.Entry] = text;
            // A restore after its promotion must not take it for a new cluster.
            if (values.Count > 0) values[SharedDocument.ToolPrefix + SharedDocument.HadUsers] = "yes";
            if (!SettingEntries.AreShared(document)) return null;
            IEnumerable<string> lines = document.Under(SettingEntries.User).Select(static user => $"user {user.Name} {user.Value}");
            foreach ((string name, UserRights? rights) in Changes(next, known.Present, SourceUsers.UsersIn(lines), removed: []))
                values[SettingEntries.User + name] = rights?.ToString();
            return null;
        }
    }

    private void StoreIfDue(SettingsPlan plan)
    {
        if (_isStoring) return;
        Dictionary<string, string?> changes = [];
        plan(copy.Document, changes);
        if (changes.Count == 0) return;
        _isStoring = true;
        settings.ChangeAsSource(plan, error =>
        {
            if (error is not null && error != _refusal) node.Host.Log(LogLevel.Warning, $"The users do not follow the source yet: {error}");
            (_isStoring, _refusal) = (false, error);
        });
    }

    private List<(string Name, UserRights? Rights)> Changes(
        SourceUsers source, ListedUser[] before, ListedUser[] owned, HashSet<string> removed)
    {
        List<(string, UserRights?)> changes = [];
        foreach ((string name, ListedUser? own, ListedUser? merged) in source.ChangesFor(before, owned, UsedLogin, removed))
        {
            ListedUser? next = name == users.NodeLogin.Name && own is not null ? KeepingLogin(own, merged) : merged;
            if (next == own || !UserTable.IsName(name) || (next is null && name == UserTable.DefaultName)) continue;
            UserRights? rights = next is null ? null : users.PlanFrom(null, next.RulesFrom(null), out _);
            // A later release may have rules that this one lacks.
            changes.Add((name, next is null ? null : rights ?? new UserRights(node.Commands, allChannelsByDefault: false)));
        }

        return changes;
    }

    // The nodes of the standby must still reach each other. Their password goes once masterauth has another.
    private ListedUser? KeepingLogin(ListedUser own, ListedUser? merged)
    {
        if (own.EachLogin is ["nopass"]) return own;
        return UsedLogin is not { } used || !own.EachLogin.Contains(used) ? merged
            : own.WithLogins((merged?.EachLogin ?? []).Where(static login => login[0] == '#').Union([used]));
    }
}
