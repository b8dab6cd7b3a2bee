using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.VectorBench;

/// <summary>A server with one vector set, whose elements are named by their indexes.</summary>
internal sealed class IndexedServer : IDisposable
{
    /// <summary>The number of nearest elements that a query asks for.</summary>
    public const int Wanted = 10;

    private const int LoadBatch = 100;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hexad-vectors");
    private readonly ServerProcess _process;
    private readonly Connection _connection;

    public IndexedServer(string name, string[] program)
    {
        Name = name;
        _process = ServerProcess.At(program, _folder.FullName, "127.0.0.1", FreePorts.Take(), "--save", "");
        _process.Start();
        _process.AwaitAnswer();
        _connection = Connection.Open(_process.Endpoint);
    }

    public string Name { get; }

    /// <summary>The CPU time of all threads of the server so far.</summary>
    public double CpuSeconds => Info("used_cpu_user") + Info("used_cpu_sys");

    public double Info(string field) => double.Parse(
        _connection.Call("INFO").Text.Split("\r\n").First(line => line.StartsWith(field + ":", StringComparison.Ordinal)).Split(':')[1],
        CultureInfo.InvariantCulture);

    public void Load(float[][] vectors, string quantization)
    {
        foreach ((int Index, float[] Vector)[] batch in vectors.Index().Chunk(LoadBatch))
        {
            foreach ((int index, float[] vector) in batch) _connection.Write(Call("VADD", vector, $"{index} {quantization}"));
            _connection.Flush();
            foreach (var _ in batch) Checked(_connection.Read());
        }
    }

    /// <summary>Sends the queries one after the other, and returns the share of the true nearest elements in their replies.</summary>
    public double Recall(float[][] queries, int[][] truth, string options)
    {
        int hits = 0;
        foreach ((float[] query, int[] nearest) in queries.Zip(truth))
        {
            IReadOnlyList<Reply> found = Checked(_connection.Call(Call("VSIM", query, $"COUNT {Wanted} {options}"))).Elements;
            hits += found.Count(name => nearest.Contains(int.Parse(name.Text, CultureInfo.InvariantCulture)));
        }

        return (double)hits / Wanted / queries.Length;
    }

    public void Dispose()
    {
        _connection.Dispose();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private static byte[][] Call(string command, float[] vector, string rest) =>
        [.. Words($"{command} vectors FP32"), Embeddings.BlobOf(vector), .. Words(rest)];

    private static byte[][] Words(string line) => Array.ConvertAll(line.Split(' '), Encoding.ASCII.GetBytes);

    private Reply Checked(Reply reply) => reply.IsError ? throw new InvalidOperationException($"{Name}: {reply.Text}") : reply;
}
