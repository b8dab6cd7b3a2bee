using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

// Data of a module that belongs to no key:
//
//   record = id  UINT when  (tag value)*  EOF          id: nine characters of six bits, then ten bits of version
//
// The modules of Redis Stack write such records even if they are not used, with a count of 0 for their indexes, dictionaries, libraries or
// graphs. Nothing is lost by skipping those. The records of search are passed on, and any other is refused.
//
// Hexad writes its key groups as such a record, with one string. That is not compressed.

namespace Hexad.Persistence.Rdb;

/// <summary>Reads the AUX records of modules.</summary>
internal static class ModuleAux
{
    private const int BeforeKeys = 1;
    private const int EndTag = 0;
    private const int SignedTag = 1;
    private const int UnsignedTag = 2;
    private const int MaxCounts = 8;

    /// <summary>Reads a record. Returns why it cannot be loaded, or null.</summary>
    public static string? Read(ref RdbCursor cursor, GrowableBuffer scratch, RdbBatch batch, RdbFacts facts)
    {
        var module = new ModuleId(cursor.Unsigned());
        if (module.Bits == KeyGroups.RecordId) return ReadKeyGroups(ref cursor, scratch, facts);
        bool isOfSearch = module.Name is SearchRecord.Indexes or SearchRecord.Dictionaries;
        RdbCursor start = cursor;
        bool isEmpty = (isOfSearch || module.Name is "GearsType" or "graphdata") && HasOnlyZeros(ref cursor);
        if (isEmpty || !cursor.IsGood) return null;
        if (!isOfSearch) return $"The RDB file contains AUX module data I can't load: no matching module '{module.Name}'";
        cursor = start;
        int end = SkipValues(ref cursor, scratch);
        if (cursor.IsGood) batch.SearchRecords.Add(new SearchRecord(module, start.Take(end - start.Place).ToArray()));
        return null;
    }

    public static void WriteKeyGroups(RdbBuffer buffer, KeyGroups groups)
    {
        byte[] text = Encoding.ASCII.GetBytes(groups.ToString());
        buffer.Byte(RdbOpcode.ModuleAux);
        buffer.Unsigned(KeyGroups.RecordId);
        buffer.LengthOf(UnsignedTag);
        buffer.LengthOf(BeforeKeys);
        buffer.LengthOf((long)ModuleTag.String);
        buffer.LengthOf(text.Length);
        buffer.Raw(text);
        buffer.LengthOf(EndTag);
    }

    private static string? ReadKeyGroups(ref RdbCursor cursor, GrowableBuffer scratch, RdbFacts facts)
    {
        bool isKnown = cursor.Length() == UnsignedTag & cursor.Length() == BeforeKeys & cursor.Length() == (long)ModuleTag.String;
        ReadOnlySpan<byte> text = cursor.String(scratch);
        isKnown &= cursor.Length() == EndTag && text.Length <= KeyGroups.MaxTextLength;
        if (!cursor.IsGood) return null;
        if (!isKnown || !KeyGroups.TryParse(Encoding.Latin1.GetString(text), out KeyGroups? groups, out _))
            return "Bad data format: the record of the key groups";
        facts.KeyGroups = groups;
        return null;
    }

    // Returns where the tag of the end is.
    private static int SkipValues(ref RdbCursor cursor, GrowableBuffer scratch)
    {
        while (true)
        {
            int place = cursor.Place;
            switch (cursor.Length())
            {
                case EndTag: return place;
                case SignedTag or UnsignedTag: cursor.Unsigned(); break;
                case (long)ModuleTag.Double: cursor.Int64(); break;
                case (long)ModuleTag.String: cursor.String(scratch); break;
                default: cursor.Refuse(); break;
            }
        }
    }

    private static bool HasOnlyZeros(ref RdbCursor cursor)
    {
        if (cursor.Length() != UnsignedTag) return false;
        // Whether the record was written before or after the keys.
        cursor.Length();
        for (int counts = 0; counts <= MaxCounts; counts++)
        {
            long tag = cursor.Length();
            if (tag == EndTag) return true;
            if (tag is not (SignedTag or UnsignedTag) || cursor.Unsigned() != 0) return false;
        }

        return false;
    }
}
