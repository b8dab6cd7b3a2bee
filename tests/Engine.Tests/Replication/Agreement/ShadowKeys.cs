using System;
using System.Collections.Generic;
using System.Security.Cryptography;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Storage;
using Hexad.Structures;
using Xunit;

namespace Hexad.Engine.Tests.Replication.Agreement;

/// <summary>A copy of the hashes, documents and sets of a database that is made of nothing but what an observer is told.</summary>
internal sealed class ShadowKeys(Collections collections) : KeyObserver(ObjectType.Hash, ObjectType.Json, ObjectType.Set), IEntryVisitor
{
    private readonly Dictionary<string, string> _values = [];

    /// <summary>Checks the shadows of all databases, and gives one to those that have lost theirs in a flush.</summary>
    public static void Check(Databases databases)
    {
        SliceBudget budget = SliceBudget.Unlimited;
        databases.FreeSlice(ref budget);
        foreach (Database database in databases.Visible)
        {
            if (database.ObserverOf<ShadowKeys>() is not { } shadow) database.Observe(shadow = new ShadowKeys(databases.Collections));
            shadow.CatchUp(ref budget);
            var actual = new ShadowKeys(databases.Collections);
            database.Visit(ref actual);
            Assert.Equal(actual._values, shadow._values);
        }
    }

    public bool Visit(EntryRef entry)
    {
        if (entry.Type is ObjectType.Hash or ObjectType.Json or ObjectType.Set) Changed(entry);
        return true;
    }

    protected override void Changed(EntryRef entry)
    {
        byte[] digest = new byte[SHA1.HashSizeInBytes];
        DatasetDigest.AddValue(collections, entry, digest);
        entry.TryGetExpiry(out UnixMs expiry);
        _values[Encoding.Latin1.GetString(entry.Key)] = $"{Convert.ToHexString(digest)} {expiry.Value}";
    }

    protected override void Removed(EntryRef entry) => _values.Remove(Encoding.Latin1.GetString(entry.Key));

    protected override bool FreeSlice(ref SliceBudget budget) => true;
}
