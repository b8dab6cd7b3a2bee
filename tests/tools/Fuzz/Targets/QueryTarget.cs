using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// Any bytes as a search query, its arguments or steps, an indexed text and further fields of the schema. A query that is answered can be
/// explained, and counts the same documents whether it scores them or not.
///
/// <code>input = query, arguments, text and fields, each on its line</code>
/// </summary>
internal sealed class QueryTarget : NodeTarget
{
    private const string Schema =
        "SCHEMA t TEXT INDEXEMPTY SORTABLE u TEXT PHONETIC dm:en g TAG INDEXMISSING n NUMERIC p GEO s GEOSHAPE FLAT "
        + "v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2";

    public override string Name => "query";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        string[] lines = [.. Encoding.Latin1.GetString(bytes).Split('\n', 4), "", "", ""];
        QuietNode node = Empty(DiceOf([]));
        if (Replies.IsError(Call(node, Words($"FT.CREATE i {Schema} {lines[3]}")))) return;
        Call(node, ["HSET", "a", "t", "red apples fall", "s", "POINT(1 1)", .. Words("u john g x,y n 1 p 1,1 v ab")]);
        Call(node, ["HSET", "b", "t", lines[2], "u", lines[0], "g", lines[2], .. Words("n -2.5 v cd")]);
        foreach (string dialect in (string[])["1", "2"])
        {
            string[] query = ["i", lines[0], "DIALECT", dialect, "PARAMS", "6", "b", "ab", "k", "1", "x", lines[2], .. Words(lines[1])];
            Call(node, ["FT.AGGREGATE", .. query]);
            byte[] found = Call(node, ["FT.SEARCH", .. query]);
            if (Replies.IsError(found)) continue;
            Must(!Replies.IsError(Call(node, ["FT.EXPLAIN", .. query])), "a query cannot be explained");
            Must(TotalOf(found) == TotalOf(Call(node, ["FT.SEARCH", .. query, "LIMIT", "0", "0"])), "scores change the total");
        }

        Call(node, ["DEL", "b", "a"]);
        Must(TotalOf(Call(node, ["FT.SEARCH", "i", "*"])) == ":0", "a deleted document is found");
    }

    protected override IEnumerable<byte[]> OwnSeeds() => ((string[])
    [
        "@t|u:(red -green ~\"apples fall\") | %%jon%% ap* *ll *e*\nWITHSCORES EXPLAINSCORE SCORER TFIDF\nRed e\\-mail",
        "(red fall)=>{$slop:1; $inorder:true; $weight:2} w'a?p*' $x\nHIGHLIGHT SUMMARIZE LEN 2 LANGUAGE chinese\nred",
        "@g:{x | a\\ b | 'q' | y*} @n:[(-inf 1e3] @n!=-$k | ismissing(@g) | @t:\"\"\nSORTBY t DESC WITHSORTKEYS RETURN 3 n AS m",
        "(@p:[1 1 5 km] | @s:[WITHIN $x])=>[KNN $k @v $b AS d]\nSORTBY d LIMIT 0 5\nPOLYGON((0 0,0 2,2 2,2 0,0 0))",
        "@v:[VECTOR_RANGE 9 $b]=>{$yield_distance_as: d} | red\nFILTER n 0 (5 GEOFILTER p 1 1 9 mi INKEYS 1 a SCORER DISMAX WITHSCORES",
        "red | $x\nADDSCORES LOAD 1 g APPLY split(@g) AS l GROUPBY 1 @l REDUCE TOLIST 1 t AS a REDUCE QUANTILE 2 n 0.5 SORTBY 2 @a DESC\nx",
        "*\nAPPLY timefmt(@n^2,'%c') AS d FILTER !contains(@d,$x)||@n<0 APPLY parsetime(@d,'%c') AS e LIMIT 1 2\nJan",
        "@h:{x} | @w:red\nINFIELDS 1 w SLOP 0 INORDER\nx;y\ng AS h TAG SEPARATOR ; SORTABLE UNF t AS w TEXT WEIGHT 7 NOSTEM",
    ]).Select(Encoding.Latin1.GetBytes);

    private static string TotalOf(byte[] reply) => Encoding.Latin1.GetString(reply).Split("\r\n")[1];

    private static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static byte[] Call(QuietNode node, string[] words) => node.Run(Array.ConvertAll(words, Encoding.Latin1.GetBytes));
}
