using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Access;

/// <summary>An entry of ACL LOG: equal denials within a minute are counted together.</summary>
public sealed class AccessLogEntry
{
    public required long Id { get; init; }

    public required Denial Reason { get; init; }

    public required CallOrigin Origin { get; init; }

    /// <summary>The command, key, channel or database.</summary>
    public required byte[] Subject { get; init; }

    public required byte[] User { get; init; }

    public required UnixMs CreatedAt { get; init; }

    public long Count { get; set; }

    public UnixMs UpdatedAt { get; set; }

    /// <summary>The client that was denied last, as in CLIENT LIST.</summary>
    public string Client { get; set; } = "";
}

/// <summary>ACL LOG: the latest denials, and their number since the start for INFO.</summary>
public sealed class AccessLog(NodeState node)
{
    private const int GroupedMs = 60_000;
    private const int SearchedEntries = 10;

    // Anybody can log in with a long name, or ask for a long key.
    private const int MaxNameBytes = 1024;

    private readonly LinkedList<AccessLogEntry> _entries = new();
    private long _nextId;

    /// <summary>The entries, the latest first.</summary>
    public IReadOnlyCollection<AccessLogEntry> Entries => _entries;

    /// <summary>Adds a denial. <paramref name="client"/> is described as in CLIENT LIST.</summary>
    public void Add(string client, Denial reason, CallOrigin origin, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> user)
    {
        node.Statistics.DeniedAccesses[(int)reason]++;
        subject = subject[..Math.Min(subject.Length, MaxNameBytes)];
        user = user[..Math.Min(user.Length, MaxNameBytes)];
        AccessLogEntry? entry = Take(reason, origin, subject, user);
        entry ??= new AccessLogEntry
        {
            Id = _nextId++, Reason = reason, Origin = origin, Subject = subject.ToArray(), User = user.ToArray(), CreatedAt = node.Now.Wall,
        };
        entry.Count++;
        entry.UpdatedAt = node.Now.Wall;
        entry.Client = client;
        _entries.AddFirst(entry);
        Trim();
    }

    /// <summary>Drops what is over <c>acllog-max-len</c>.</summary>
    public void Trim()
    {
        while (_entries.Count > node.Options.AclLogMaxEntries) _entries.RemoveLast();
    }

    /// <summary>ACL LOG RESET.</summary>
    public void Clear() => _entries.Clear();

    // Removes the entry of an equal denial, so that it can be moved to the front. As Redis: only the latest entries are searched.
    private AccessLogEntry? Take(Denial reason, CallOrigin origin, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> user)
    {
        LinkedListNode<AccessLogEntry>? place = _entries.First;
        for (int i = 0; i < SearchedEntries && place is not null; i++, place = place.Next)
        {
            AccessLogEntry entry = place.Value;
            if (entry.Reason != reason || entry.Origin != origin || node.Now.Wall.Value - entry.UpdatedAt.Value > GroupedMs) continue;
            if (!subject.SequenceEqual(entry.Subject) || !user.SequenceEqual(entry.User)) continue;
            _entries.Remove(place);
            return entry;
        }

        return null;
    }
}
