using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Persistence.Rdb;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>The definitions and indexes of search, which files and full copies have beside the keys.</summary>
public interface IStoredIndexes
{
    /// <summary>What it takes to load them.</summary>
    FeatureSet Needs { get; }

    /// <summary>The definitions as they are now. The records may be enumerated later, on any thread.</summary>
    IEnumerable<SearchRecord> Definitions();

    /// <summary>The indexes, a slice for each record; null if there are none to save. Only for the node's thread.</summary>
    IEnumerator<SearchRecord>? Images();

    /// <summary>Adds the command that stores the definitions, if there are any.</summary>
    void AddCommand(CommandEncoder commands);

    IIndexLoad BeginLoad(bool takesImages);

    /// <summary>Forgets everything, and propagates nothing.</summary>
    void Clear();

    /// <summary>
    /// Forgets everything, also in the log: a node that leaves its cluster must not take definitions or marks to another.
    /// </summary>
    void Reset();
}

/// <summary>The records of one file. Disposing it frees what has not been installed.</summary>
public interface IIndexLoad : IDisposable
{
    /// <summary>Returns why the file cannot be loaded, or null.</summary>
    string? Add(SearchRecord record);

    /// <summary>The file has ended well: its definitions become the node's.</summary>
    void Install(bool keepsOthers);
}
