using System;
using System.Collections.Generic;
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

    /// <summary>a</summary>
    Array = 1 << 14,

    /// <summary>o: not part of A.</summary>
    Overwritten = 1 << 15,

    /// <summary>c: not part of A.</summary>
    TypeChanged = 1 << 16,

    /// <summary>S: the fields of hashes are published on __subkeyspace@db__ channels.</summary>
    FieldsByKey = 1 << 17,

    /// <summary>T: on __subkeyevent@db__ channels.</summary>
    FieldsByEvent = 1 << 18,

    /// <summary>I: on __subkeyspaceitem@db__ channels.</summary>
    EachField = 1 << 19,

    /// <summary>V: on __subkeyspaceevent@db__ channels.</summary>
    FieldsByEventAndKey = 1 << 20,

    /// <summary>S, T, I and V</summary>
    AnyField = FieldsByKey | FieldsByEvent | EachField | FieldsByEventAndKey,

    /// <summary>A</summary>
    All = Generic | String | List | Set | Hash | SortedSet | Expired | Evicted | Stream | Module | Array,
}

/// <summary>The option notify-keyspace-events: letters for classes, A for most of them.</summary>
public sealed class KeyspaceEvents : IOptionValue<KeyspaceEvents>
{
    private const string Letters = "g$lshzxetdanocKEmSTIV";
    private static readonly EventClass[] ClassOfLetter =
    [
        EventClass.Generic, EventClass.String, EventClass.List, EventClass.Set, EventClass.Hash, EventClass.SortedSet,
        EventClass.Expired, EventClass.Evicted, EventClass.Stream, EventClass.Module, EventClass.Array, EventClass.New,
        EventClass.Overwritten, EventClass.TypeChanged, EventClass.Keyspace, EventClass.Keyevent, EventClass.KeyMiss,
        EventClass.FieldsByKey, EventClass.FieldsByEvent, EventClass.EachField, EventClass.FieldsByEventAndKey,
    ];

    private KeyspaceEvents(EventClass classes) => Classes = classes;

    public EventClass Classes { get; }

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
            else return OptionErrors.BadEventClass;
        }

        value = new KeyspaceEvents(classes);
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

        return text.ToString();
    }

    public IEnumerable<string> FileLines() => [ConfigTokens.Quote(Format())];
}
