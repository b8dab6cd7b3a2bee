// A row of the command table, which the generator creates from the declaration of a command.
//
// The dispatcher uses the packed name, the arity, the flags and the function pointer; the rest is for COMMAND and ACL. This project does
// not know sessions, so the function of an engine command is stored as an untyped pointer; the generated CommandTable.Invoke, which knows
// its type, calls it. Exactly one function is set, or none for a container.
using System;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>A command, a subcommand or a container.</summary>
public sealed unsafe class CommandRow
{
    private readonly PackedName packed;
    private readonly byte[] _originalName;
    private readonly int nameLength;

    /// <param name="name">Lower case, without its container.</param>
    /// <param name="fullName">Lower case, "client|list" for a sub-command.</param>
    public CommandRow(int id, string name, string fullName, int arity, Flags flags, Group group, Acl categories, string since)
    {
        byte[] bytes = Encoding.ASCII.GetBytes(name);
        packed = PackedName.Of(bytes);
        nameLength = bytes.Length;
        Id = id;
        Name = name;
        FullName = fullName;
        _originalName = Encoding.ASCII.GetBytes(fullName.Split('|')[0].ToUpperInvariant());
        Arity = arity;
        Flags = flags;
        Group = group;
        Categories = categories;
        Since = since;
        IsWorkload = (flags & Flags.Admin) == 0 && group is not (Group.Connection or Group.Server or Group.Cluster or Group.Sentinel);
    }

    /// <summary>The function of a data command; null for others. Its type is a function of ref CommandContext.</summary>
    public void* DataEntry { get; init; }

    /// <summary>The function of an engine command; null for others. It takes ref CommandContext, Session and Node.</summary>
    public void* EngineEntry { get; init; }

    public int Arity { get; }

    public Flags Flags { get; }

    /// <summary>A number from 0 on, unique among all rows including subcommands: an index for counters.</summary>
    public int Id { get; }

    /// <summary>The subcommands, or null.</summary>
    public NameTable? Subcommands { get; init; }

    /// <summary>First key, last key and step as COMMAND returns them; zeros if there are none.</summary>
    public int FirstKey { get; init; }

    /// <inheritdoc cref="FirstKey"/>
    public int LastKey { get; init; }

    /// <inheritdoc cref="FirstKey"/>
    public int KeyStep { get; init; }

    public KeySpec[] Keys { get; init; } = [];

    public string Name { get; }

    public string FullName { get; }

    /// <summary>The first argument of its calls, in upper case and whatever rename-command says.</summary>
    public ReadOnlySpan<byte> OriginalName => _originalName;

    /// <summary>The same in the spelling of a call, unless that has used another name.</summary>
    public ReadOnlySpan<byte> OriginalNameFor(ReadOnlySpan<byte> called) =>
        Ascii.EqualsIgnoreCase(called, OriginalName) ? called : OriginalName;

    public Group Group { get; }

    public Acl Categories { get; }

    public string Since { get; }

    public string Syntax { get; init; } = "";

    public string? Summary { get; init; }

    public string? Complexity { get; init; }

    public string[] Tips { get; init; } = [];

    public Traits Traits { get; init; }

    public AcrossSlots AcrossSlots { get; init; }

    public string? ProlongsTransactionWith { get; init; }

    public string? Feature { get; init; }

    public DocFlags Doc { get; init; }

    public string? DeprecatedSince { get; init; }

    public string? ReplacedBy { get; init; }

    public string[] History { get; init; } = [];

    internal PackedName Packed => packed;

    /// <summary>Whether it needs nothing but its <see cref="CommandContext"/>.</summary>
    public bool IsDataCommand => DataEntry != null;

    /// <summary>Whether it is about data, scripts or messages. Probes, logins, monitoring and the stream of changes are not.</summary>
    public bool IsWorkload { get; }

    /// <summary>Whether a call may change data. The flags in the first line of a script are not looked at.</summary>
    public bool MayWrite => (Flags & Flags.Write) != 0 || (Flags & (Flags.RunsScript | Flags.ReadOnly)) == Flags.RunsScript;

    /// <summary>Whether it shows or changes data without naming a key, as KEYS, FLUSHALL and FT.SEARCH do.</summary>
    public bool UsesAllKeys => Keys.Length == 0 && (Flags & DataFlags.Uses) != 0 && !Has(Traits.UsesNoData);

    /// <summary>
    /// Whether a call uses only the keys that it names. Scripts, the rules of time series and the patterns of SORT reach other keys of
    /// their slot.
    /// </summary>
    public bool NamesAllKeys =>
        (Flags & Flags.RunsScript) == 0 && (Categories & Acl.TimeSeries) == 0 && Keys is not [.., { Begin: KeyBegin.Unknown }];

    /// <summary>Runs a data command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Run(ref CommandContext call) => ((delegate* managed<ref CommandContext, void>)DataEntry)(ref call);

    /// <summary>Whether it has one of these traits.</summary>
    public bool Has(Traits traits) => (Traits & traits) != 0;

    /// <summary>Whether a call with this many arguments matches the arity.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Accepts(int words) => Arity >= 0 ? words == Arity : words >= -Arity;

    /// <summary>
    /// The number of keys in a call of a command such as MSET: each key has the same number of values, and options may follow.
    /// </summary>
    public int KeyCountOf(int argumentCount) => KeysAndValuesOf(argumentCount) / KeyStep;

    /// <summary>Whether the last key of such a call has all its values.</summary>
    public bool HasAllValues(int argumentCount) => KeysAndValuesOf(argumentCount) % KeyStep == 0;

    /// <summary>The tree of arguments, parsed at each call: COMMAND DOCS is rare.</summary>
    public CommandArgument[] ParseArguments()
    {
        bool parsed = SyntaxParser.TryParse(Syntax, Keys.Length, out CommandArgument[] arguments, out _);
        Invariant.That(parsed);
        return arguments;
    }

    internal bool IsNamed(ulong word, int length) => packed.First == word && nameLength == length;

    internal bool IsNamed(in PackedName name, int length) =>
        packed.First == name.First && packed.Second == name.Second && packed.Third == name.Third && packed.Fourth == name.Fourth
        && nameLength == length;

    // LastKey is negative here: it counts from the end.
    private int KeysAndValuesOf(int argumentCount) => argumentCount + LastKey + 1 - FirstKey;
}
