// In files: the count, then for each string its text, score and payload. Strings end with a zero byte. Version 0 has no payloads, and
// version 2 adds a number of documents, which suggestions do not use.
using System;
using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The row of suggestions. It also stands for the module and the feature of all search commands.</summary>
internal sealed class SuggestionType() : ModuleType(ObjectType.Suggestions, name: "trietype0", version: 1)
{
    public override ValuePreview Preview { get; } = new("suggestions", "string", Show, "ft.sugget");

    public override ServerModule Module { get; } = new("search", 8_08_00);

    public override string Feature => "search";

    public override Acl Category => Acl.Search;

    public override bool Reads(int version) => version <= 2;

    public override ICollection NewStructure(ValueServices services) => new SuggestionSets(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new Loader((SuggestionSets)services.Databases.Collections.Of(Type), itemsPerString: version + 2);

    /// <summary>Adds the strings in any order.</summary>
    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        Span<byte> bytes = stackalloc byte[SHA1.HashSizeInBytes];
        for (var items = new ModuleReader(part); !items.IsAtEnd;)
        {
            ModuleItem text = items.Next();
            if (text.Tag != ModuleTag.String) continue;
            bytes.Clear();
            BinaryPrimitives.WriteInt64LittleEndian(bytes, items.Next().Signed);
            var element = new ValueDigest(bytes);
            element.Mix(text.Bytes);
            element.Mix(items.Next().Bytes);
            digest.Xor(bytes);
        }
    }

    private static void Show(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        page.Columns = ["String", "Score", "Payload"];
        var tree = new SuggestionTree(entry.Root);
        for (int i = (int)ValuePreview.IndexIn(from, tree.Count); i < tree.Count && !CollectionPreviews.EndsBefore(page, (ulong)i); i++)
        {
            page.Add(tree.TextOf(i + 1));
            page.Add(tree.ScoreOf(i + 1).ToString(CultureInfo.InvariantCulture));
            page.Add(tree.PayloadOf(i + 1));
        }
    }

    private sealed class Loader(SuggestionSets sets, int itemsPerString) : ModuleLoader
    {
        private long _count = -1, _taken;
        private byte[] _text = [];
        private float _score;

        public override nint Create() => sets.Create();

        public override bool Take(nint root, in ModuleItem item)
        {
            if (_count < 0) return item.Tag == ModuleTag.Unsigned && (_count = item.Signed) is >= 0 and < int.MaxValue / 2;
            switch (_taken++ % itemsPerString, item.Tag)
            {
                case (0, ModuleTag.String) when item.Bytes is [.. var text, 0] && SuggestionSets.Fits(text):
                    _text = text.ToArray();
                    return true;
                case (1, ModuleTag.Double) when !double.IsNaN(item.Double):
                    sets.Set(root, _text, _score = (float)item.Double, default);
                    return true;
                case (2, ModuleTag.String) when item.Bytes is [.. var payload, _]:
                    if (!payload.IsEmpty) sets.Set(root, _text, _score, payload);
                    return true;
                case (3, ModuleTag.Unsigned):
                    return true;
                default:
                    return false;
            }
        }

        public override bool End(nint root) => sets.CountOf(root) == _count && _taken == _count * itemsPerString;
    }
}
