using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>JSON documents. A saved document is one string: JSON text in version 3, CBOR in version 4.</summary>
internal sealed class JsonType() : ModuleType(ObjectType.Json, name: "ReJSON-RL", TextVersion)
{
    private const int TextVersion = 3, CborVersion = 4;

    public override ValuePreview Preview { get; } = new("JSON", null, JsonPreview.Fill, "json.get");

    public override ServerModule Module { get; } = new("ReJSON", 8_08_00);

    public override string Feature => "json";

    public override Acl Category => Acl.Json;

    public override bool Reads(int version) => version is TextVersion or CborVersion;

    public override ICollection NewStructure(ValueServices services) => new JsonStore(services.Databases.Collections);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new Loader((JsonTree)services.Databases.Collections.Of(ObjectType.Json), isCbor: version == CborVersion);

    /// <summary>Adds the text in the same pieces, whether it comes whole or in fragments.</summary>
    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        for (var items = new ModuleReader(part); !items.IsAtEnd;)
        {
            ReadOnlySpan<byte> text = items.Next().Bytes;
            for (int at = 0; at < text.Length; at += JsonTree.FragmentBytes)
                digest.Mix(text.Slice(at, Math.Min(JsonTree.FragmentBytes, text.Length - at)));
        }
    }

    private sealed class Loader(JsonTree tree, bool isCbor) : ModuleLoader
    {
        // Other servers may have larger documents than commands make here. They load as long as their text fits into a string of a file.
        private const long MaxSize = 2 * JsonDocument.MaxSize;

        private JsonPieceReader? _pieces;
        private bool _isLoaded;

        public override nint Create() => tree.Create(new JsonItem(JsonValue.Null));

        public override bool Take(nint root, in ModuleItem item)
        {
            if (_isLoaded || item.Tag != ModuleTag.String) return false;
            _isLoaded = isCbor
                ? new JsonCbor(tree.Builder, item.Bytes, MaxSize).TryRead(out JsonItem top)
                : new JsonParser(tree.Builder, item.Bytes, MaxSize).TryParse(out top);
            JsonDocument document = tree.Open(root);
            if (_isLoaded) document.Replace(document.Top, top);
            return _isLoaded;
        }

        public override bool BeginString(nint root, int length)
        {
            if (!isCbor) _pieces = new JsonPieceReader(tree, length, MaxSize);
            return !_isLoaded;
        }

        public override bool TakePiece(nint root, ReadOnlySpan<byte> piece, bool isLast)
        {
            if (_pieces is null) return base.TakePiece(root, piece, isLast);
            _isLoaded = isLast;
            return _pieces.Take(root, piece, isLast);
        }

        public override bool End(nint root) => _isLoaded;
    }
}

/// <summary>The documents of a node, and from the first command on what the commands work with.</summary>
internal sealed class JsonStore(Collections collections) : JsonTree(collections.Memory, collections.Hasher)
{
    public JsonWorkspace Workspace => field ??= new JsonWorkspace(this);
}

/// <summary>How commands reach the workspace.</summary>
internal static class JsonServices
{
    extension(CommandServices services)
    {
        public JsonWorkspace Json => ((JsonStore)services.Databases.Collections.Of(ObjectType.Json)).Workspace;
    }
}
