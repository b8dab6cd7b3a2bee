using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The table of data types.</summary>
public static class DataTypes
{
    private static DataType[] _rows =
    [
        new StringType(),
        new ListType(),
        new SetType(),
        new SortedSetType(),
        new HashType(),
        new StreamType(),
        new JsonType(),
        new BloomType(),
        new CuckooType(),
        new CountMinType(),
        new TopKType(),
        new TDigestType(),
        new VectorSetType(),
        new ArrayType(),
        new SeriesType(),
        new SuggestionType(),
    ];

    private static readonly DataType?[] ByType = IndexByType();

    /// <summary>All rows.</summary>
    public static IReadOnlyList<DataType> All => _rows;

    /// <summary>The modules in which Redis has some of the types.</summary>
    public static IEnumerable<ServerModule> Modules => _rows.Select(row => row.Module).OfType<ServerModule>().Distinct();

    /// <summary>The module in which Redis has a command or subcommand; null for one of its core.</summary>
    public static ServerModule? ModuleOf(CommandRow command) =>
        Array.Find(_rows, row => row.Module is not null && row.HasCommand(command))?.Module;

    /// <summary>One more than the highest number of a type.</summary>
    internal static int TypeCount => Array.FindLastIndex(ByType, static row => row is not null) + 1;

    /// <summary>The row of a type.</summary>
    public static DataType Of(ObjectType type) => ByType[(int)type] ?? throw new ArgumentOutOfRangeException(nameof(type));

    private static DataType?[] IndexByType()
    {
        var rows = new DataType?[256];
        foreach (DataType row in _rows) rows[(int)row.Type] = row;
        return rows;
    }

    /// <summary>Adds a row from outside this assembly. Must be called before the first node of the process is made.</summary>
    public static void Add(DataType row)
    {
        Invariant.That(ByType[(int)row.Type] is null && row.Type > ObjectType.Stream);
        ByType[(int)row.Type] = row;
        _rows = [.. _rows, row];
    }
}
