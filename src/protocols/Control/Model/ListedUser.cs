using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>A line of ACL LIST, in the three parts that regions merge separately.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="IsOn">Whether it may log in.</param>
/// <param name="Logins">The sorted <c>#hash</c> of each password, or <c>nopass</c>.</param>
/// <param name="Permissions">All other rules.</param>
public sealed record ListedUser(string Name, bool IsOn, string Logins, string Permissions)
{
    public const string NoPassword = "nopass";

    public string Line => $"user {Name} {Switch} {Logins} {Permissions}";

    public string[] EachLogin => Split(Logins);

    private string Switch => IsOn ? "on" : "off";

    /// <summary>Null if the line is invalid.</summary>
    public static ListedUser? Parse(string line) => Split(line) is ["user", var name, ("on" or "off") and var state, .. var rules]
        ? new(name, state == "on", Sorted(rules.Where(IsLogin)), string.Join(' ', rules.Where(static rule => !IsLogin(rule))))
        : null;

    /// <summary>
    /// What a user of a standby becomes when that of its source has changed. Null is no user. What the standby has changed stays, and a
    /// password that either side has removed is gone.
    /// </summary>
    public static ListedUser? Merge(ListedUser? before, ListedUser? source, ListedUser? own)
    {
        if (own == before) return source;
        if (source == before || own is null || before is null) return own;
        (string[] former, string[] present) = (Split(before.Logins), Split(source?.Logins ?? ""));
        string[] kept = [.. Split(own.Logins).Except(former.Except(present))];
        if (source is null) return kept.Length == 0 ? null : own with { Logins = Sorted(kept) };
        // Without a common password, the two may only have the same name.
        if (own.Logins != before.Logins && !Split(own.Logins).Intersect(former.Union(present)).Any()) return own;
        // A standby that has replaced all passwords, as in a rotation, may be ahead of the source.
        IEnumerable<string> added = Split(own.Logins).Intersect(former).Any() ? present.Except(former) : [];
        // nopass would also admit a password that the standby has removed.
        string logins = own.Logins == before.Logins ? source.Logins : Sorted(kept.Union(added.Except([NoPassword])));
        return new ListedUser(own.Name, own.IsOn == before.IsOn ? source.IsOn : own.IsOn, logins,
            own.Permissions == before.Permissions ? source.Permissions : own.Permissions);
    }

    public ListedUser WithLogins(IEnumerable<string> logins) => this with { Logins = Sorted(logins) };

    /// <summary>The rules of ACL SETUSER that lead here. They name only what differs, so that a revocation meanwhile stays.</summary>
    public List<string> RulesFrom(ListedUser? present, string sourceLine = "")
    {
        (string[] had, string[] wanted) = (Split(present?.Logins ?? ""), Split(Logins));
        List<string> rules = [.. had.Except(wanted).Select(static login => login == NoPassword ? "resetpass" : "!" + login[1..])];
        // The end of a rotation keeps the last password, so they are added in the order of the source.
        rules.AddRange(wanted.Except(had).OrderBy(login => sourceLine.IndexOf(login, StringComparison.Ordinal)));
        if (IsOn != present?.IsOn) rules.Add(Switch);
        if (Permissions != present?.Permissions)
            rules.AddRange(["resetkeys", "resetchannels", "alldbs", "-@all", "clearselectors", .. Split(Permissions)]);
        return rules;
    }

    private static bool IsLogin(string rule) => rule is NoPassword or ['#', ..];

    private static string[] Split(string rules) => rules.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string Sorted(IEnumerable<string> logins) => string.Join(' ', logins.Order(StringComparer.Ordinal));
}
