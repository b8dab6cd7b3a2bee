using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// RESTORE with the payloads of vector sets: a graph that is taken can be searched, grown, and emptied element by element, and is whole
/// after every step.
/// </summary>
internal sealed class VectorSetTarget : NodeTarget
{
    private const int MaxSteps = 8;

    public override string Name => "vectorset";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        QuietNode node = Empty(DiceOf([]));
        if (Restore(node, bytes.ToArray()) && Replies.Is(Call(node, "TYPE", "key"), "+vectorset\r\n")) Use(node);
        Finish(node);
    }

    protected override IEnumerable<byte[]> OwnSeeds()
    {
        var node = new QuietNode();
        foreach ((string before, string after) in ((string, string)[])[("", "M 4"), ("", "NOQUANT"), ("", "BIN M 4"), ("REDUCE 2 ", "Q8")])
        {
            foreach (int count in (int[])[1, 3, 12])
            {
                yield return Dumped(node, [.. Enumerable.Range(0, count).Select(i =>
                    $"VADD k {before}VALUES 3 {i - 4} {i * i % 7 - 3} 1 e{i} {after}{(i % 2 == 0 ? " SETATTR {\"a\":1}" : "")}")]);
            }
        }

        node.Node.Dispose();
    }

    private static void Use(QuietNode node)
    {
        string[] info = Texts(Call(node, "VINFO", "key")), names = Texts(Call(node, "VRANGE", "key", "-", "+", $"{MaxSteps}"));
        bool reduces = info[7] != "0";
        string vector = string.Concat(Enumerable.Repeat("\0\0\u0080?", int.Parse(reduces ? info[7] : info[5])));
        string[] add = ["VADD", "key", .. reduces ? ["REDUCE", info[5]] : (string[])[], "FP32", vector];
        string quantization = info[1] switch { "f32" => "NOQUANT", "bin" => "BIN", _ => "Q8" };
        foreach ((int i, string name) in names.Index())
        {
            string[][] calls =
            [
                ["VSIM", "key", "ELE", name, "EF", "2", "COUNT", "2", "WITHSCORES", "NOTHREAD"], ["VLINKS", "key", name, "WITHSCORES"],
                ["VEMB", "key", name], i % 3 == 0 ? [.. add, i == 0 ? "new" : name, quantization, "M", info[3]] : ["VREM", "key", name],
            ];
            foreach (string[] call in calls) Must(!Replies.IsError(Call(node, call)), $"{call[0]} fails on a restored set");
            node.Node.State.Databases.Validate();
        }
    }

    private static string[] Texts(byte[] reply) => [.. Replies.Flat(reply).Select(text => Encoding.Latin1.GetString(text!))];

    private static byte[] Call(QuietNode node, params string[] words) => node.Run(Array.ConvertAll(words, Encoding.Latin1.GetBytes));
}
