using System;
using System.Collections.Generic;
using Microsoft.CodeAnalysis;

namespace Hexad.Generators.Commands;

/// <summary>How the code of a command is called.</summary>
internal enum EntryKind
{
    /// <summary>Not at all: it is a container of subcommands.</summary>
    None,

    /// <summary>With the context alone.</summary>
    Data,

    /// <summary>With the context and the session.</summary>
    Engine,
}

/// <summary>The declaration of one command, as plain data.</summary>
internal sealed class DeclaredCommand
{
    public string Name = "";
    public int Arity;
    public uint Flags;
    public byte Group;
    public string Since = "";
    public string Syntax = "";
    public string? Summary;
    public string? Complexity;
    public string? Tips;
    public uint Categories;
    public ulong Traits;
    public byte Doc;
    public string? DeprecatedSince;
    public string? Feature;
    public byte AcrossSlots;
    public string? ProlongsTransactionWith;
    public string? ReplacedBy;
    public string[] History = Array.Empty<string>();
    public List<DeclaredKey> Keys = new List<DeclaredKey>();
    public EntryKind Entry;

    /// <summary>The full name of the method, with global::.</summary>
    public string Method = "";

    /// <summary>The types of the parameters after the context: the session, then modules.</summary>
    public List<ITypeSymbol> Needs { get; } = new List<ITypeSymbol>();
    public Location? Location;
    public List<DeclaredCommand> Subcommands = new List<DeclaredCommand>();

    public bool IsSubcommand => Name.IndexOf('|') >= 0;

    public string Container => Name.Substring(0, Name.IndexOf('|'));

    public string OwnName => Name.Substring(Name.IndexOf('|') + 1);
}

/// <summary>The declaration of one key specification.</summary>
internal sealed class DeclaredKey
{
    public int Index;
    public string? Keyword;
    public bool Unknown;
    public ushort Flags;
    public int StartFrom;
    public int Last;
    public int Step = 1;
    public int Limit;
    public int KeyNum = -1;
    public int FirstKey;
    public string? Notes;

    public bool IsIndexRange => Keyword == null && !Unknown && KeyNum < 0;
}
