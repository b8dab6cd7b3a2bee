// Search on text, tags and numbers. Each mode ends with 1 if it misses its aim.
//
//   speed      --peer redis-server --module redisearch.so [--size 200000] [--rounds 5]     CPU time and memory beside RediSearch
//   growth     [--size 200000]                                                             ten times the documents, and a restart
//   agreement  --peer redis-server --module redisearch.so [--queries 5000] [--seed 1]      random queries on both
//   relevance  --collection DIRECTORY                                                      nDCG@10 on Vaswani, on one and three shards
//
// All take --server "out/hexad server".
using System;
using Hexad.Processes;
using Hexad.TextSearchBench;

if (args is not ["speed" or "growth" or "agreement" or "relevance", ..])
{
    Console.Error.WriteLine("The first argument is speed, growth, agreement or relevance; Program.cs has the options");
    return 2;
}

var given = new GivenOptions(args[1..]);
bool isMet = args[0] switch
{
    "speed" => Costs.Compare(given),
    "growth" => Costs.Grow(given),
    "agreement" => Agreement.Run(given),
    _ => Relevance.Run(given),
};
return isMet ? 0 : 1;
