using System.IO;
using Hexad.Processes;

namespace Hexad.Bench.TextSearch;

/// <summary>A server whose index is named "i".</summary>
internal sealed class SearchServer(string[] program, params string[] options) : MeasuredServer(program, options)
{
    /// <summary>RediSearch, set to give complete results.</summary>
    public static SearchServer Peer(GivenOptions given) => new(given.Required("peer").Split(' '),
        "--loadmodule", Path.GetFullPath(given.Text("module", "redisearch.so")), "TIMEOUT", "0", "MAXEXPANSIONS", "100000");

    public void AwaitIndex() =>
        Patience.Until(() => Connection.Call("FT.INFO", "i").Find("indexing")?.Text == "0", "the index is built", 600_000);
}
