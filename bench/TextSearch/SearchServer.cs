using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.TextSearchBench;

/// <summary>A server in a directory of its own.</summary>
internal sealed class SearchServer : IDisposable
{
    private const int Pipeline = 16;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hexad-search");
    private readonly ServerProcess _process;
    private Connection _connection;

    public SearchServer(string[] program, params string[] options)
    {
        _process = ServerProcess.At(program, _folder.FullName, "127.0.0.1", FreePorts.Take(), ["--save", "", .. options]);
        _connection = Start();
    }

    public int Port => _process.Port;

    /// <summary>The CPU time of all threads so far.</summary>
    public double CpuSeconds => Info("used_cpu_user") + Info("used_cpu_sys");

    /// <summary>RediSearch, set to give complete results.</summary>
    public static SearchServer Peer(GivenOptions given) => new(given.Server("peer"),
        "--loadmodule", Path.GetFullPath(given.Text("module", "redisearch.so")), "TIMEOUT", "0", "MAXEXPANSIONS", "100000");

    public double Info(string field) => double.Parse(_process.Field(field, "INFO", "cpu", "memory"));

    public Reply Call(params string[] words) => Checked(_connection.Call(words));

    public List<Reply> Send(IEnumerable<string[]> calls)
    {
        var replies = new List<Reply>();
        foreach (string[][] batch in calls.Chunk(Pipeline))
        {
            foreach (string[] call in batch) _connection.Write(Array.ConvertAll(call, Encoding.UTF8.GetBytes));
            _connection.Flush();
            foreach (string[] _ in batch) replies.Add(Checked(_connection.Read()));
        }

        return replies;
    }

    public void AwaitIndex() =>
        Patience.Until(() => _connection.Call("FT.INFO", "i").Find("indexing")?.Text == "0", "the index is built", 600_000);

    public void SaveAndRestart()
    {
        Call("SAVE");
        _connection.Dispose();
        _process.Stop();
        _connection = Start();
    }

    public void Dispose()
    {
        _connection.Dispose();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private Connection Start()
    {
        _process.Start();
        _process.AwaitAnswer();
        return Connection.Open(_process.Endpoint);
    }

    private static Reply Checked(Reply reply) => reply.IsError ? throw new InvalidOperationException(reply.Text) : reply;
}
