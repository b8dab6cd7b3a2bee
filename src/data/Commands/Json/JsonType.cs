using System;
using Hexad.Core;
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

        // A byte of CBOR becomes up to six of text.
        private const int CborPieceBytes = 16 * 1024;

        private readonly JsonCbor? _cbor = isCbor ? new() : null;
        private GrowableBuffer? _text;
        private JsonPieceReader? _pieces;
        private long _length;
        private long _cborBytes;
        private long _textBytes;
        private bool _isLoaded;

        public override nint Create() => tree.Create(new JsonItem(JsonValue.Null));

        public override bool Take(nint root, in ModuleItem item)
        {
            if (_isLoaded || item.Tag != ModuleTag.String) return false;
            if (_cbor is not null) return BeginString(root, item.Bytes.Length) && TakePiece(root, item.Bytes, isLast: true);
            _isLoaded = new JsonParser(tree.Builder, item.Bytes, MaxSize).TryParse(out JsonItem top);
            JsonDocument document = tree.Open(root);
            if (_isLoaded) document.Replace(document.Top, top);
            return _isLoaded;
        }

        public override bool BeginString(nint root, int length)
        {
            (_pieces, _length) = (new JsonPieceReader(tree, length, MaxSize), length);
            return !_isLoaded;
        }

        public override bool TakePiece(nint root, ReadOnlySpan<byte> piece, bool isLast)
        {
            _isLoaded = isLast;
            if (_cbor is null) return _pieces!.Take(root, piece, isLast);
            for (; piece.Length > CborPieceBytes; piece = piece[CborPieceBytes..])
                if (!TakeCbor(root, piece[..CborPieceBytes], isLast: false)) return false;
            return TakeCbor(root, piece, isLast) && (!isLast || _cbor.IsComplete);
        }

        public override bool End(nint root) => _isLoaded;

        private bool TakeCbor(nint root, ReadOnlySpan<byte> piece, bool isLast)
        {
            (_text ??= new GrowableBuffer()).Clear();
            if (!_cbor!.TryTake(piece, _text)) return false;
            (_cborBytes, _textBytes) = (_cborBytes + piece.Length, _textBytes + _text.Length);
            _pieces!.TextBytes = (long)((double)_length * _textBytes / Math.Max(1, _cborBytes));
            return _pieces.Take(root, _text.Written, isLast);
        }
    }
}

/// <summary>The documents of a node, and from the first command on what the commands work with.</summary>
internal sealed class JsonStore(Collections collections) : JsonTree(collections.Memory, collections.Hasher)
{
    private JsonWorkspace? _workspace;

    public JsonWorkspace Workspace => _workspace ??= new JsonWorkspace(this);

    public bool HasWorkspace => _workspace is not null;
}
