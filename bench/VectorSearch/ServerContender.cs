using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.VectorSearch;

/// <summary>A server with the images in hashes, each with a tag for every filter that it passes.</summary>
internal sealed class ServerContender(string name, string[] program, Images images, params string[] options) : IContender
{
    private const int Pipeline = 16, StartLimitMs = 600_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hexad-vector-search");
    private ServerProcess? _process;
    private Connection? _connection;

    public string Name => name;

    private double CpuSeconds => Info("used_cpu_user") + Info("used_cpu_sys");

    /// <summary>Returns the CPU time and the memory that the hashes and their index take.</summary>
    public (double Seconds, double Bytes) Load()
    {
        Start();
        (double seconds, double bytes) = (CpuSeconds, Info("used_memory"));
        Run([Words($"FT.CREATE images SCHEMA t TAG v VECTOR HNSW 6 TYPE FLOAT32 DIM {Images.Dimensions} DISTANCE_METRIC L2")]);
        Run(images.Vectors.Select(static byte[][] (vector, i) =>
            [.. Words($"HSET {i} t s{string.Join(",s", Images.Strides.Where(stride => i % stride == 0))} v"), Images.BlobOf(vector)]));
        return (CpuSeconds - seconds, Info("used_memory") - bytes);
    }

    /// <summary>Returns the CPU time from the start with a dump until the index is complete.</summary>
    public double Restart()
    {
        Run([Words("SAVE")]);
        Start();
        Patience.Until(IsIndexed, "the index is complete", StartLimitMs);
        return CpuSeconds;
    }

    public (double Seconds, int[][] Found) Search(int stride, int width)
    {
        string query = $"{(stride == 1 ? "*" : $"@t:{{s{stride}}}")}=>[KNN {Images.Wanted} @v $q EF_RUNTIME {width}]";
        byte[][] head = [.. Words("FT.SEARCH images"), Encoding.ASCII.GetBytes(query), .. Words("NOCONTENT DIALECT 2 PARAMS 2 q")];
        double before = CpuSeconds;
        List<Reply> replies = Run(images.Queries.Select(byte[][] (vector) => [.. head, Images.BlobOf(vector)]));
        return (CpuSeconds - before, [.. replies.Select(static reply =>
            reply.Elements.Skip(1).Select(static key => int.Parse(key.Text, CultureInfo.InvariantCulture)).ToArray())]);
    }

    public void Dispose()
    {
        Stop();
        _folder.Delete(recursive: true);
    }

    private static byte[][] Words(string line) => Array.ConvertAll(line.Split(' '), Encoding.ASCII.GetBytes);

    private void Start()
    {
        Stop();
        _process = ServerProcess.At(program, _folder.FullName, "127.0.0.1", FreePorts.Take(), ["--save", "", .. options]);
        _process.Start();
        _process.AwaitAnswer();
        _connection = Connection.Open(_process.Endpoint);
    }

    private void Stop()
    {
        _connection?.Dispose();
        _process?.Dispose();
    }

    private bool IsIndexed() => _connection!.Call("FT.INFO", "images") is { IsError: false } info
        && info.Elements.Chunk(2).Any(static pair => pair[0].Text == "percent_indexed" && pair[1].Text == "1");

    private double Info(string field) => double.Parse(
        _connection!.Call("INFO").Text.Split("\r\n").First(line => line.StartsWith(field + ":", StringComparison.Ordinal)).Split(':')[1],
        CultureInfo.InvariantCulture);

    private List<Reply> Run(IEnumerable<byte[][]> calls)
    {
        var replies = new List<Reply>();
        foreach (byte[][][] batch in calls.Chunk(Pipeline))
        {
            foreach (byte[][] call in batch) _connection!.Write(call);
            _connection!.Flush();
            replies.AddRange(batch.Select(_ => _connection.Read()));
        }

        return replies.Find(static reply => reply.IsError) is { } bad
            ? throw new InvalidOperationException($"{name}: {bad.Text}")
            : replies;
    }
}
