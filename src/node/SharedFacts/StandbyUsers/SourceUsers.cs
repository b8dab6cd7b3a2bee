using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Control;

namespace Hexad.SharedFacts;

/// <summary>What a manually configured standby knows about the users of its source.</summary>
/// <param name="Pairing">It changes when the cluster becomes a standby anew.</param>
/// <param name="First">The users at the first contact. Differences from before it may be on purpose, and stay.</param>
/// <param name="Present">Those at the last contact.</param>
/// <param name="Revoked">The latest grants that the source has taken away, each as a user's name, a space and the grant.</param>
internal sealed record SourceUsers(string Pairing, ListedUser[] First, ListedUser[] Present, string[] Revoked)
{
    public const string Entry = "source-users";

    private const int MaxRevoked = 1000;
    private const string Ended = "ended", On = "on";
    private const char FirstMark = '0', PresentMark = '=', RevokedMark = '-';

    /// <summary>Whether the standby was promoted. Its users then count only for nodes that start with outdated files.</summary>
    public bool HasEnded => Pairing == Ended;

    public IEnumerable<string> RevokedLines => Revoked.Select(static grant => RevokedMark + grant);

    public static SourceUsers? Parse(string? text)
    {
        if (text?.Split('\n', StringSplitOptions.RemoveEmptyEntries) is not [var pairing, .. var lines]) return null;
        ILookup<char, string> marked = lines.ToLookup(static line => line[0], static line => line[1..]);
        return new SourceUsers(pairing, UsersIn(marked[FirstMark]), UsersIn(marked[PresentMark]), [.. marked[RevokedMark]]);
    }

    public static ListedUser[] UsersIn(IEnumerable<string> lines) =>
        [.. lines.Select(ListedUser.Parse).OfType<ListedUser>().DistinctBy(static user => user.Name)];

    public string Encode() => string.Join('\n', First.Select(static user => FirstMark + user.Line)
        .Concat(Present.Select(static user => PresentMark + user.Line)).Concat(RevokedLines).Prepend(Pairing));

    public SourceUsers With(ListedUser[] users) =>
        this with { Present = users, Revoked = [.. Revoked.Concat(GrantsOf(Present)).Except(GrantsOf(users)).TakeLast(MaxRevoked)] };

    /// <summary>What a standby keeps at its first contact, as after a switch and back. Its nodes may still have the same files.</summary>
    /// <param name="pairing">The new one.</param>
    /// <param name="lines">The users of the source. One that was a standby adds its <see cref="RevokedLines"/>.</param>
    public SourceUsers PairedAnew(string pairing, string[] lines)
    {
        ListedUser[] users = UsersIn(lines);
        IEnumerable<string> revoked = lines.Where(static line => line.StartsWith(RevokedMark)).Select(static line => line[1..]);
        return new(pairing, Replace(First, Differing(Present, users), users), users, [.. Revoked.Union(revoked)]);
    }

    /// <summary>What a promoted standby keeps. Its own users take the place of those with the same names.</summary>
    /// <param name="own">The users of a node.</param>
    /// <param name="settled">What those were when it last followed. One that is unchanged since may be from outdated files.</param>
    public SourceUsers AfterPromotion(ListedUser[] own, ListedUser[] settled)
    {
        HashSet<string> names =
            [.. First.Concat(Present).Select(static user => user.Name), .. Revoked.Select(static it => it.Split(' ')[0])];
        if (HasEnded) names.IntersectWith(Differing(own, settled));
        // The files may have had grants that were never stored.
        IEnumerable<string> had = GrantsOf([.. settled.Where(user => names.Contains(user.Name))]);
        return (this with { Pairing = Ended, Revoked = [.. Revoked.Union(had)] }).With(Replace(Present, names, own));
    }

    /// <summary>The names of the users that differ, or that only one side has.</summary>
    public static HashSet<string> Differing(ListedUser[] left, ListedUser[] right) =>
        [.. left.Except(right).Concat(right.Except(left)).Select(static user => user.Name)];

    /// <summary>Takes the users with these names from <paramref name="others"/>, which may lack them.</summary>
    public static ListedUser[] Replace(ListedUser[] users, HashSet<string> names, ListedUser[] others) =>
        [.. users.Where(user => !names.Contains(user.Name)).Concat(others.Where(user => names.Contains(user.Name)))
            .OrderBy(static user => user.Name, StringComparer.Ordinal)];

    /// <summary>The users of a standby that change. Null is no user.</summary>
    /// <param name="before">Up to which users it has followed.</param>
    /// <param name="standby">Its own users.</param>
    /// <param name="keptLogin">The one that its nodes use, and keep after its revocation.</param>
    /// <param name="removed">The grants that the operator has removed from the files of this node. It does not get them back.</param>
    public IEnumerable<(string Name, ListedUser? Own, ListedUser? Next)> ChangesFor(
        ListedUser[] before, ListedUser[] standby, string? keptLogin, HashSet<string> removed)
    {
        (Dictionary<string, ListedUser> former, Dictionary<string, ListedUser> present) = (ByName(before), ByName(Present));
        (Dictionary<string, ListedUser> owned, HashSet<string> revoked) = (ByName(standby), [.. Revoked]);
        foreach (string name in owned.Keys.Union(present.Keys))
        {
            ListedUser? own = owned.GetValueOrDefault(name);
            ListedUser? next = ListedUser.Merge(former.GetValueOrDefault(name), present.GetValueOrDefault(name), own);
            // After a start, a node has the users of its files, which may be from any time.
            string[] outdated = [.. (next?.EachLogin ?? []).Where(login => revoked.Contains($"{name} {login}"))];
            next = next?.WithLogins(next.EachLogin.Except(outdated));
            if (next is not null && present.TryGetValue(name, out ListedUser? ofSource))
            {
                // Such files also lack the passwords that have replaced these. nopass would admit the revoked ones again.
                if (outdated.Any(login => login != keptLogin))
                    next = next.WithLogins(next.EachLogin.Union(ofSource.EachLogin.Where(static it => it[0] == '#')));
                if (revoked.Contains($"{name} {On}")) next = next with { IsOn = false };
                if (revoked.Contains($"{name} {DigestOf(next.Permissions)}")) next = next with { Permissions = ofSource.Permissions };
            }

            if (next is not null && removed.Count > 0) next = Without(removed, own, next);
            if (next != own) yield return (name, own, next);
        }
    }

    /// <summary>A grant is a login, the right to log in at all, or all other rules together. Each follows the name of its user.</summary>
    public static IEnumerable<string> GrantsOf(ListedUser[] users) => users.SelectMany(
        static user => user.EachLogin.Append(DigestOf(user.Permissions)).Concat(user.IsOn ? [On] : []),
        static (user, grant) => $"{user.Name} {grant}");

    private ListedUser? Without(HashSet<string> removed, ListedUser? own, ListedUser next)
    {
        if (own is null) return GrantsOf([next]).Any(removed.Contains) ? null : next;
        // nopass has revoked all passwords, so without it they count again.
        IEnumerable<string> logins = IsRemoved(ListedUser.NoPassword) ? own.EachLogin
            : next.EachLogin.Where(login => own.EachLogin.Contains(login) || !IsRemoved(login));
        return next.WithLogins(logins) with
        {
            IsOn = next.IsOn && (own.IsOn || !IsRemoved(On)),
            // The rules in the files may also be the wider ones, so those of a source count while there is one.
            Permissions = HasEnded && IsRemoved(DigestOf(next.Permissions)) ? own.Permissions : next.Permissions,
        };

        bool IsRemoved(string grant) => removed.Contains($"{next.Name} {grant}");
    }

    private static Dictionary<string, ListedUser> ByName(ListedUser[] users) => users.ToDictionary(static user => user.Name);

    private static string DigestOf(string rules) => Convert.ToHexStringLower(SHA256.HashData(Encoding.Latin1.GetBytes(rules)), 0, 8);
}
