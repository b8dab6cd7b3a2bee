using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Keeps the postings of a database in step with its series. It begins with the first query, and costs nothing before.</summary>
internal sealed class LabelIndex(LabelPostings postings) : KeyObserver(ObjectType.TimeSeries)
{
    public LabelPostings Postings => postings;

    public static LabelIndex Of(Database db)
    {
        if (db.ObserverOf<LabelIndex>() is { } index) return index;
        index = new LabelIndex(SeriesCalls.StoreOf(db).CreatePostings(db.Collections.Hasher));
        db.Observe(index);
        return index;
    }

    protected override void Changed(EntryRef entry)
    {
        var series = new TimeSeries(entry.Root);
        if (!postings.Has(series)) postings.Add(entry.Key, series);
    }

    protected override void Removed(EntryRef entry) => postings.Remove(entry.Key, new TimeSeries(entry.Root));

    protected override bool FreeSlice(ref SliceBudget budget) => postings.FreeSlice(ref budget);
}
