using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>Text that comes in pieces gives the same document as whole text, and is refused if that is.</summary>
public sealed class JsonPieceReaderTests : IDisposable
{
    private const string Characters = "a\u00e9\u20ac\U0001F600\\n\\\"\\\\\\u0041\\ud83d\\ude00]}";

    private static readonly string Space = new(' ', 70_000);
    private static readonly string Numbers = string.Join(',', Enumerable.Range(0, 20_000));
    private static readonly string Members = string.Join(',', Enumerable.Range(0, 9_000).Select(static i => $"\"k{i % 7000}\" : [{i}.5]"));
    private static readonly string Text = $"\"{string.Concat(Enumerable.Repeat(Characters, 4_000))}\"";

    private readonly JsonScene _scene = new();

    public void Dispose() => _scene.Dispose();

    // N stands for many numbers, M for many members with some names twice, T for a long string, and _ for much space.
    [Theory]
    [InlineData("[N]", true)]
    [InlineData("{M}", true)]
    [InlineData("T", true)]
    [InlineData("_{T:[T,[N],{M},_true_,[_],{_}],\"b\"_:_T,T:{M}}_", true)]
    [InlineData("_1e3_", true)]
    [InlineData("_7", true)]
    [InlineData("[N,]", false)]
    [InlineData("[N}", false)]
    [InlineData("[N", false)]
    [InlineData("[N]1", false)]
    [InlineData("[N],1", false)]
    [InlineData("[N 1]", false)]
    [InlineData("[_,N]", false)]
    [InlineData("{M,}", false)]
    [InlineData("{M,1:2}", false)]
    [InlineData("{M,T}", false)]
    [InlineData("{M,T:}", false)]
    [InlineData("{M,T,1}", false)]
    [InlineData("[T:1]", false)]
    [InlineData("\"N", false)]
    [InlineData("\"N\\", false)]
    [InlineData("\"N\\ud83d\"", false)]
    [InlineData("\"N\n\"", false)]
    [InlineData("_", false)]
    public void Long_values_are_read_as_the_parser_reads_them(string pattern, bool isValid)
    {
        string text = string.Concat(
            pattern.Select(static c => c switch { 'N' => Numbers, 'M' => Members, 'T' => Text, '_' => Space, _ => $"{c}" }));
        Assert.Equal(isValid, Compare(Encoding.UTF8.GetBytes(text), pieceBytes: 4_099));
        Assert.Equal(isValid, Compare(Encoding.UTF8.GetBytes(text), pieceBytes: 65_536));
    }

    [Theory]
    [InlineData(127, 0, true)]
    [InlineData(128, 0, false)]
    [InlineData(100, 27, true)]
    [InlineData(100, 28, false)]
    public void Open_and_whole_values_count_towards_the_depth_together(int open, int whole, bool isValid)
    {
        string text = $"{new string('[', open)}{Numbers},{new string('[', whole)}1{new string(']', open + whole)}";
        Assert.Equal(isValid, Compare(Encoding.UTF8.GetBytes(text), pieceBytes: 10_000));
    }

    [Fact]
    public void A_changed_byte_has_the_same_effect_as_in_whole_text()
    {
        var random = new SeededRandom(1);
        byte[] text = Encoding.UTF8.GetBytes($"{{{Members},\"t\":{Text}}}");
        for (int i = 0; i < 60; i++)
        {
            byte[] changed = [.. text];
            changed[random.Below(text.Length)] = "\"\\[]{},: 0u\u00e9"u8[(int)random.Below(13)];
            Compare(changed, pieceBytes: 1 + (int)random.Below(70_000));
        }
    }

    [Fact]
    public void A_large_object_gets_its_final_block_early()
    {
        string members = string.Join(',', Enumerable.Range(100_000, 100_000).Select(static i => $"\"{i}\":1"));
        byte[] text = Encoding.UTF8.GetBytes($"{{{members}}}");
        nint root = _scene.Tree.Create(new JsonItem(JsonValue.Null));
        var reader = new JsonPieceReader(_scene.Tree, text.Length, JsonDocument.MaxSize);
        Assert.True(reader.Take(root, text.AsSpan(0, text.Length / 5), isLast: false));
        long earlyBytes = _scene.Tree.Open(root).Top.Value.MeasureMemory();
        Assert.True(reader.Take(root, text.AsSpan(text.Length / 5), isLast: true));
        Assert.Equal(earlyBytes, _scene.Tree.Open(root).Top.Value.MeasureMemory());
        _scene.Tree.Validate(root);
        _scene.Free(root);
    }

    private bool Compare(byte[] text, int pieceBytes)
    {
        JsonTree tree = _scene.Tree;
        bool isValid = new JsonParser(tree.Builder, text, JsonDocument.MaxSize).TryParse(out JsonItem item);
        nint whole = tree.Create(item), pieced = tree.Create(new JsonItem(JsonValue.Null));
        var reader = new JsonPieceReader(tree, text.Length, JsonDocument.MaxSize);
        bool isTaken = true;
        for (int at = 0; isTaken && at < text.Length; at += pieceBytes)
            isTaken = reader.Take(pieced, text.AsSpan(at, Math.Min(pieceBytes, text.Length - at)), at + pieceBytes >= text.Length);
        Assert.Equal(isValid, isTaken);
        if (isValid)
        {
            tree.Validate(pieced);
            Assert.True(_scene.TextOf(whole) == _scene.TextOf(pieced));
        }

        _scene.Free(whole);
        _scene.Free(pieced);
        return isValid;
    }
}
