using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.RandomCalls;
using Hexad.Search;
using Hexad.Searching;
using Hexad.Structures;
using Xunit;

namespace Hexad.Engine.Tests.Replication.Agreement;

/// <summary>Indexes over the hashes and JSON documents of <see cref="RandomWrites"/>, and changes of their definitions.</summary>
internal sealed class RandomIndexes(SeededRandom random)
{
    private const string OfHashes = "h SCHEMA a TEXT b TAG INDEXMISSING c TEXT SORTABLE";

    public static readonly string[] Changes =
    [
        "FT.CREATE " + OfHashes, "FT.CREATE " + OfHashes, "FT.CREATE j ON JSON SCHEMA $..a AS a TAG", "FT.ALTER h SCHEMA ADD 1 TAG",
        "FT.ALIASADD x h", "FT.ALIASUPDATE x j", "FT.ALIASDEL x", "FT.SYNUPDATE h g a b", "FT.DICTADD w a b", "FT.DICTDEL w a",
        "FT.DROPINDEX x", "FT.DROP j", "FT.DEL h {t}document",
    ];

    /// <summary>The digest of the definitions. Each index must equal one that is built anew.</summary>
    public static string StateOf(SearchModule search)
    {
        SliceBudget budget = SliceBudget.Unlimited;
        search.Indexes.Refresh();
        var keys = new KeyBuffer();
        ulong cursor = 0;
        do cursor = search.Node.Databases[0].Scan(cursor, keys); while (cursor != 0);
        foreach (LiveIndex live in search.Indexes.All)
        {
            live.CatchUp(ref budget);
            SearchIndex anew = search.Indexes.NewIndex(live.Index.Definition);
            for (int i = 0; i < keys.Count; i++) anew.Update(keys[i]);
            Assert.Equal(anew.Digest(), live.Index.Digest());
            anew.FreeSlice(ref budget);
        }

        return $"{search.Definitions.Current.Digest}";
    }

    public void Change(RandomWrites writes)
    {
        for (int i = 0; i < 3; i++) writes.Send(random.Pick(Changes).Split(' '));
        if (!random.Percent(20)) return;
        writes.Send("HSET", "{t}document", "a", "text");
        DefinitionParser.Create([.. OfHashes.Split(' ').Select(Encoding.ASCII.GetBytes)], out IndexDefinition? index);
        CatalogEntry[] entries = [CatalogEntry.OfIndex(index!, skipsScan: false) with { Version = random.Below(9) }];
        // The record begins with two numbers.
        byte[] ofRedis = RedisIndexWriter.Records(Catalog.Empty.Merge(entries)).First().Body[4..];
        if (random.Percent(50)) writes.Send("FT._MERGE", Encoding.Latin1.GetString(CatalogEntry.Encode(entries)));
        else writes.Send("FT._RESTOREIFNX", "SCHEMA", "23", Encoding.Latin1.GetString(ofRedis));
    }
}
