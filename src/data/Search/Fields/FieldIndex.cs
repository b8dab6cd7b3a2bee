using System;
using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>The index of one field.</summary>
public abstract class FieldIndex
{
    /// <summary>Returns why these values cannot be indexed, which leaves the whole document out; or null.</summary>
    public abstract string? Check(FieldValues values);

    /// <summary>Adds checked values of a document that has none here.</summary>
    public abstract void Add(int document, FieldValues values);

    /// <summary>Removes what <see cref="Add"/> has added. The key no longer has those values.</summary>
    public abstract void Remove(int document);

    /// <summary>Removes the old values of a document, if it has any, and adds the new ones.</summary>
    public void Replace(int document, bool hasValues, FieldValues values)
    {
        if (hasValues) Remove(document);
        if (values.Count > 0) Add(document, values);
    }

    /// <summary>Frees memory, and returns whether all is free. It may be called again after that.</summary>
    public abstract bool FreeSlice(ref SliceBudget budget);

    /// <summary>Begins the search for a <see cref="VectorNode"/> or a <see cref="ShapeNode"/> among some documents, or all.</summary>
    public virtual FieldSearch Search(FieldNode node, DocumentSet? filter) => throw new NotSupportedException();

    /// <summary>The parts for a snapshot, between which the index may change; null if the field is indexed anew after loading.</summary>
    public virtual IEnumerable<byte[]>? Save() => null;

    /// <summary>Takes the next part. Returns false if it is malformed.</summary>
    public virtual bool Load(ReadOnlySpan<byte> part) => false;

    /// <summary>Drops all documents but these: the others changed while the parts were made. Returns whether the rest is sound.</summary>
    public virtual bool FinishLoad(DocumentSet kept) => true;

    /// <summary>A sum over the contents that does not depend on document numbers or on the order of writes.</summary>
    public virtual ulong Digest(DocumentTable documents) => 0;
}

/// <summary>A search that a field does by itself. The index may change between its steps.</summary>
public abstract class FieldSearch : IDisposable
{
    public string? Error { get; protected set; }

    /// <summary>A further condition for results, set before the first step; null if all documents are in scope.</summary>
    public Predicate<int>? IsVisible { get; set; }

    /// <summary>Each document once, in any order.</summary>
    public List<(int Document, double Distance)> Found { get; } = [];

    /// <summary>Returns true when the search has ended.</summary>
    public abstract bool Step(ref SliceBudget budget);

    public virtual void Dispose()
    {
    }
}
