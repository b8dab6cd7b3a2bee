using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;

namespace Hexad.Bench.Vectors;

/// <summary>A server with one vector set, whose elements are named by their indexes.</summary>
internal sealed class IndexedServer(string name, string[] program) : MeasuredServer(program)
{
    /// <summary>The number of nearest elements that a query asks for.</summary>
    public const int Wanted = 10;

    private const int LoadBatch = 100;

    public string Name => name;

    public void Load(float[][] vectors, string quantization) =>
        Send(vectors.Select((vector, index) => CallOf("VADD", vector, $"{index} {quantization}")), LoadBatch);

    /// <summary>Sends the queries one after the other, and returns the share of the true nearest elements in their replies.</summary>
    public double Recall(float[][] queries, int[][] truth, string options)
    {
        int hits = 0;
        foreach ((float[] query, int[] nearest) in queries.Zip(truth))
        {
            IReadOnlyList<Reply> found = Call(CallOf("VSIM", query, $"COUNT {Wanted} {options}")).Elements;
            hits += found.Count(one => nearest.Contains(int.Parse(one.Text, CultureInfo.InvariantCulture)));
        }

        return (double)hits / Wanted / queries.Length;
    }

    private static byte[][] CallOf(string command, float[] vector, string rest) =>
        [.. Words($"{command} vectors FP32"), Embeddings.BlobOf(vector), .. Words(rest)];
}
