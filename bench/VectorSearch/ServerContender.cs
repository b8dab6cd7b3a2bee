using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;
using static Hexad.Bench.MeasuredServer;

namespace Hexad.Bench.VectorSearch;

/// <summary>A server with the images in hashes, each with a tag for every filter that it passes.</summary>
internal sealed class ServerContender(string name, string[] program, Images images, params string[] options) : IContender
{
    private const int StartLimitMs = 600_000;

    private readonly MeasuredServer _server = new(program, options);

    public string Name => name;

    /// <summary>Returns the CPU time and the memory that the hashes and their index take.</summary>
    public (double Seconds, double Bytes) Load()
    {
        (double seconds, double bytes) = (_server.CpuSeconds, _server.Info("used_memory"));
        _server.Call(Words($"FT.CREATE images SCHEMA t TAG v VECTOR HNSW 6 TYPE FLOAT32 DIM {Images.Dimensions} DISTANCE_METRIC L2"));
        _server.Send(images.Vectors.Select(static byte[][] (vector, i) =>
            [.. Words($"HSET {i} t s{string.Join(",s", Images.Strides.Where(stride => i % stride == 0))} v"), Images.BlobOf(vector)]));
        return (_server.CpuSeconds - seconds, _server.Info("used_memory") - bytes);
    }

    /// <summary>Returns the CPU time from the start with a dump until the index is complete.</summary>
    public double Restart()
    {
        _server.SaveAndRestart();
        Patience.Until(IsIndexed, "the index is complete", StartLimitMs);
        return _server.CpuSeconds;
    }

    public (double Seconds, int[][] Found) Search(int stride, int width)
    {
        string query = $"{(stride == 1 ? "*" : $"@t:{{s{stride}}}")}=>[KNN {Images.Wanted} @v $q EF_RUNTIME {width}]";
        byte[][] head = [.. Words("FT.SEARCH images"), Encoding.ASCII.GetBytes(query), .. Words("NOCONTENT DIALECT 2 PARAMS 2 q")];
        double before = _server.CpuSeconds;
        List<Reply> replies = _server.Send(images.Queries.Select(byte[][] (vector) => [.. head, Images.BlobOf(vector)]));
        return (_server.CpuSeconds - before, [.. replies.Select(static reply =>
            reply.Elements.Skip(1).Select(static key => int.Parse(key.Text, CultureInfo.InvariantCulture)).ToArray())]);
    }

    public void Dispose() => _server.Dispose();

    private bool IsIndexed() => _server.Connection.Call("FT.INFO", "images") is { IsError: false } info
        && info.Elements.Chunk(2).Any(static pair => pair[0].Text == "percent_indexed" && pair[1].Text == "1");
}
