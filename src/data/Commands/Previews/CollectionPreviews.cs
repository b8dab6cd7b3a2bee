using System;
using System.Globalization;
using System.Linq;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The previews of strings and of the types that consist of elements.</summary>
internal static class CollectionPreviews
{
    private const int ShownComponents = 8;
    private const int MaxContinuationBytes = 3;

    public static void OfString(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        ReadOnlySpan<byte> text = entry.GetString(stackalloc byte[Database.ScratchBytes]);
        int start = (int)ValuePreview.IndexIn(from, text.Length);
        int end = start + Math.Min(text.Length - start, ValuePage.MaxTextBytes);
        // A page does not end within a character of UTF-8.
        for (int i = 0; i < MaxContinuationBytes && end < text.Length && (text[end] & 0xC0) == 0x80; i++) end--;
        page.Text = text[start..end].ToArray();
        if (end < text.Length) page.Next = [(ulong)end];
    }

    public static void OfList(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        page.Columns = ["Index", "Element"];
        ListView list = ListView.Of(db.Collections, entry);
        long index = ValuePreview.IndexIn(from, list.Count);
        if (index == list.Count) return;
        for (ListCursor spot = list.Seek(index); spot.Exists && !page.IsFull; spot = list.Next(spot))
        {
            page.AddNumber(index++);
            page.Add(list.Read(spot));
        }

        if (index < list.Count) page.Next = [(ulong)index];
    }

    public static void OfSet(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        page.Columns = ["Member"];
        if (entry.IsCollection)
        {
            Scan(page, db, entry, from, member => page.Add(member.Name));
            return;
        }

        ulong index = 0;
        foreach (ListpackElement member in SetView.Of(db.Collections, entry))
        {
            if (EndsBefore(page, index)) return;
            if (index++ >= ValuePreview.At(from)) page.Add(member);
        }
    }

    public static void OfHash(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        HashView hash = HashView.Of(db, entry);
        bool mayExpire = hash.MayExpire;
        page.Columns = mayExpire ? ["Field", "Value", "Expires in"] : ["Field", "Value"];
        if (entry.IsCollection)
        {
            Scan(page, db, entry, from, member => Add(HashView.Of(member)));
            return;
        }

        ulong index = 0;
        foreach (HashField field in hash)
        {
            if (EndsBefore(page, index)) return;
            if (index++ >= ValuePreview.At(from)) Add(field);
        }

        void Add(HashField field)
        {
            long leftMs = field.ExpiryMs - db.ExpiryTime.Value;
            if (field.ExpiryMs != 0 && leftMs < 0) return;
            page.Add(field.Name);
            page.Add(field.Value);
            if (mayExpire) page.Add(field.ExpiryMs == 0 ? "never" : string.Create(CultureInfo.InvariantCulture, $"{leftMs / 1000} s"));
        }
    }

    public static void OfSortedSet(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        page.Columns = ["Rank", "Member", "Score"];
        SortedSetView set = SortedSetView.Of(db.Collections, entry);
        long rank = ValuePreview.IndexIn(from, set.Count);
        if (rank == set.Count) return;
        SortedSetWalk walk = set.Walk(new RankRange(rank, set.Count), reverse: false, stackalloc byte[DecimalText.MaxBytes]);
        while (walk.MoveNext() && !EndsBefore(page, (ulong)rank))
        {
            page.AddNumber(rank++);
            page.Add(walk.Member);
            page.AddScore(walk.Score);
        }
    }

    /// <summary>The newest entry comes first, with a row for each field. A position is the ID and the index of the field.</summary>
    public static void OfStream(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        page.Columns = ["ID", "Field", "Value"];
        StreamId newest = from.IsEmpty ? StreamId.Max : new StreamId(from[0], ValuePreview.At(from, 1));
        for (var reader = new StreamReader(entry.Root, StreamId.Zero, newest, reverse: true); reader.MoveNext();)
        {
            for (ulong index = 0; index < (ulong)reader.FieldCount; index++)
            {
                reader.ReadField(out ListpackElement field, out ListpackElement value);
                if (reader.Id == newest && index < ValuePreview.At(from, 2)) continue;
                if (page.IsFull)
                {
                    page.Next = [reader.Id.Ms, reader.Id.Seq, index];
                    return;
                }

                page.Add(reader.Id.ToString());
                page.Add(field);
                page.Add(value);
            }
        }
    }

    public static void OfArray(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        page.Columns = ["Index", "Element"];
        ulong length = SparseArrays.LengthOf(entry.Root);
        page.Fact("Length", length);
        if (ValuePreview.At(from) >= length) return;
        Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
        var cursor = new ArrayCursor(entry.Root, ValuePreview.At(from), length - 1);
        while (cursor.MoveNext() && !EndsBefore(page, cursor.Index))
        {
            page.AddNumber(cursor.Index);
            page.Add(cursor.Value(room));
        }
    }

    public static void OfVectorSet(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        page.Columns = ["Element", "Vector", "Attributes"];
        var set = new VectorSet(entry.Root);
        page.Fact("Dimensions", set.Shape.Dimensions);
        float[] components = new float[set.Shape.Dimensions];
        for (int rank = (int)ValuePreview.IndexIn(from, set.Count); rank < set.Count && !EndsBefore(page, (ulong)rank); rank++)
        {
            int slot = set.AtRank(rank);
            set.Decode(slot, components);
            page.Spend(components.Length / ShownComponents);
            page.Add(set.NameOf(slot));
            page.Add(string.Join(", ", components.Take(ShownComponents).Select(static x => x.ToString("G4", CultureInfo.InvariantCulture)))
                + (components.Length > ShownComponents ? ", …" : ""));
            page.Add(set.AttributesOf(slot));
        }
    }

    /// <summary>Whether the page is full; then the next one begins at this position.</summary>
    public static bool EndsBefore(ValuePage page, ulong position)
    {
        if (page.IsFull) page.Next = [position];
        return page.IsFull;
    }

    // The position in a table is a cursor, as that of HSCAN.
    private static void Scan(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from, Action<Member> add)
    {
        var visitor = new Visitor(add);
        ulong cursor = ValuePreview.At(from);
        do
        {
            cursor = db.Collections.Members.Scan(entry.Root, cursor, ref visitor);
            page.Spend();
        }
        while (cursor != 0 && !EndsBefore(page, cursor));
    }

    private readonly struct Visitor(Action<Member> add) : IMemberVisitor
    {
        public void Visit(Member member) => add(member);
    }
}
