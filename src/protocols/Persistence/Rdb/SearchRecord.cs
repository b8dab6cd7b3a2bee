using System;
using Hexad.Commands;

namespace Hexad.Persistence.Rdb;

/// <summary>Data of search that belongs to no key: an AUX record of one of Redis's modules, or an AUX field of Hexad.</summary>
/// <param name="Module">The module; the default for Hexad's field.</param>
/// <param name="Body">Tagged values, without the tag of their end.</param>
public sealed record SearchRecord(ModuleId Module, byte[] Body)
{
    public const string Indexes = "ft_index0", Dictionaries = "scdtype00";

    public bool IsOwn => Module == default;

    internal static ReadOnlySpan<byte> FieldName => "hexad-search"u8;
}
