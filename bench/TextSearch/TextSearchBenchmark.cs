namespace Hexad.Bench.TextSearch;

/// <summary>Search on text, tags and numbers. Each subcommand ends with 1 if it misses its aim.</summary>
internal static class TextSearchBenchmark
{
    public static readonly Subcommand Speed = new("text-search speed", "CPU time and memory beside RediSearch", """
        --peer redis-server [--module redisearch.so] [--server "out/hexad server"] [--size 200000] [--rounds 5]
        """, Costs.Compare);

    public static readonly Subcommand Growth = new("text-search growth", "ten times the documents, and a restart", """
        [--server "out/hexad server"] [--size 200000]
        """, Costs.Grow);

    public static readonly Subcommand Queries = new("text-search agreement", "random queries on Hexad and RediSearch", """
        --peer redis-server [--module redisearch.so] [--server "out/hexad server"] [--queries 5000] [--seed 1]
        """, Agreement.Run);

    public static readonly Subcommand Ranking = new("text-search relevance", "nDCG@10 beside SQLite, on one and three shards", """
        --collection DIRECTORY [--sqlite sqlite3] [--server "out/hexad server"]
        """, Relevance.Run);
}
