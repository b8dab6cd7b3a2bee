using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Options;

/// <summary>The classes of keyspace notifications, with their letters in the option <c>notify-keyspace-events</c>.</summary>
[Flags]
public enum EventClass
{
    None = 0,

    /// <summary>K: published on __keyspace@db__ channels.</summary>
    Keyspace = 1 << 0,

    /// <summary>E: published on __keyevent@db__ channels.</summary>
    Keyevent = 1 << 1,

    /// <summary>g</summary>
    Generic = 1 << 2,

    /// <summary>$</summary>
    String = 1 << 3,

    /// <summary>l</summary>
    List = 1 << 4,

    /// <summary>s</summary>
    Set = 1 << 5,

    /// <summary>h</summary>
    Hash = 1 << 6,

    /// <summary>z</summary>
    SortedSet = 1 << 7,

    /// <summary>x</summary>
    Expired = 1 << 8,

    /// <summary>e</summary>
    Evicted = 1 << 9,

    /// <summary>t</summary>
    Stream = 1 << 10,

    /// <summary>m: not part of A.</summary>
    KeyMiss = 1 << 11,

    /// <summary>d</summary>
    Module = 1 << 12,

    /// <summary>n: not part of A.</summary>
    New = 1 << 13,

    /// <summary>A</summary>
    All = Generic | String | List | Set | Hash | SortedSet | Expired | Evicted | Stream | Module,
}

/// <summary>The option notify-keyspace-events: letters for classes, A for most of them.</summary>
public sealed class KeyspaceEvents : IOptionValue<KeyspaceEvents>
{
    private const string Letters = "g$lshzxetdnKEm";
    private static readonly EventClass[] ClassOfLetter =
    [
        EventClass.Generic, EventClass.String, EventClass.List, EventClass.Set, EventClass.Hash, EventClass.SortedSet,
        EventClass.Expired, EventClass.Evicted, EventClass.Stream, EventClass.Module, EventClass.New, EventClass.Keyspace,
        EventClass.Keyevent, EventClass.KeyMiss,
    ];

    // Classes of Redis 8 whose events Hexad does not publish: of arrays, overwritten keys, changed types, and fields of hashes.
    private const string UnpublishedLetters = "aocSTIV";
    private readonly string _unpublished;

    private KeyspaceEvents(EventClass classes, string unpublished = "") => (Classes, _unpublished) = (classes, unpublished);

    public EventClass Classes { get; }

    /// <summary>The warning for the log if some of the classes have no events in Hexad; else null.</summary>
    public string? Warning => _unpublished.Length == 0 ? null
        : $"notify-keyspace-events: the classes '{_unpublished}' have no effect. Hexad does not publish these events.";

    public static string? TryParse(ReadOnlySpan<string> words, KeyspaceEvents? old, OptionSource source, out KeyspaceEvents value)
    {
        value = old ?? new KeyspaceEvents(EventClass.None);
        if (words.Length != 1) return OptionErrors.WrongCount;
        EventClass classes = EventClass.None;
        foreach (char letter in words[0])
        {
            int index = Letters.IndexOf(letter, StringComparison.Ordinal);
            if (letter == 'A') classes |= EventClass.All;
            else if (index >= 0) classes |= ClassOfLetter[index];
            else if (!UnpublishedLetters.Contains(letter, StringComparison.Ordinal)) return OptionErrors.BadEventClass;
        }

        value = new KeyspaceEvents(classes, string.Concat(UnpublishedLetters.Intersect(words[0])));
        return null;
    }

    public string Format()
    {
        StringBuilder text = new();
        bool all = (Classes & EventClass.All) == EventClass.All;
        if (all) text.Append('A');
        for (int i = 0; i < Letters.Length; i++)
        {
            bool covered = all && (ClassOfLetter[i] & EventClass.All) != 0;
            if (!covered && (Classes & ClassOfLetter[i]) != 0) text.Append(Letters[i]);
        }

        return text.Append(_unpublished).ToString();
    }

    public IEnumerable<string> FileLines() => [ConfigTokens.Quote(Format())];
}
