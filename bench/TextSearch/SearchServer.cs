using System.IO;
using Hexad.Processes;

namespace Hexad.Bench.TextSearch;

/// <summary>A server whose index is named "i".</summary>
internal sealed class SearchServer(string[] program, params string[] options) : MeasuredServer(program, options)
{
    /// <summary>RediSearch, set to give complete results; without a module, a server with search of its own.</summary>
    public static SearchServer Peer(GivenOptions given) => new(given.Required("peer").Split(' '),
        given.Find("module") is { } module ? ["--loadmodule", Path.GetFullPath(module), "TIMEOUT", "0", "MAXEXPANSIONS", "100000"] : []);

    public void AwaitIndex() =>
        Patience.Until(() => Connection.Call("FT.INFO", "i").Find("indexing")?.Text == "0", "the index is built", 600_000);
}
