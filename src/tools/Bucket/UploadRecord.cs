using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>
/// The id of a directory's copy, and the tokens of the last index and of the next. Both are on disk before an index is sent, so an index
/// with any other token comes from another directory.
/// </summary>
public sealed class UploadRecord
{
    private readonly string? _path;
    private string _lastToken = "", _nextToken = "";

    /// <summary>Reads a file. If that is missing or damaged, or none is named, a new copy begins, which harms no other.</summary>
    public UploadRecord(string? path)
    {
        _path = path;
        string[] words = Files.Exists(path) ? Files.ReadAllText(path).Trim().Split(' ') : [];
        if (words is [var id, var last, var next] && words.All(BucketIndex.IsId)) (Id, _lastToken, _nextToken) = (id, last, next);
        else ChooseNewId();
    }

    public string Id { get; private set; } = "";

    /// <summary>The token for the next index. It is drawn only now, or a clone of the directory would use the same one.</summary>
    internal string ReserveToken()
    {
        if (_nextToken == _lastToken) Store(Id, _lastToken);
        return _nextToken;
    }

    internal void ChooseNewId() => Store(RandomText(), RandomText());

    /// <summary>Notes the token of the index in the bucket; false if that is not of this directory.</summary>
    internal bool TryConfirm(string token)
    {
        if (token == _nextToken) _lastToken = token;
        return token == _lastToken;
    }

    private static string RandomText() => Convert.ToHexStringLower(Ambient.RandomBytes(BucketIndex.IdBytes));

    // It is overwritten in place, within one sector, which also works on a full disk.
    private void Store(string id, string lastToken)
    {
        string nextToken = RandomText();
        if (_path is not null)
        {
            var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write, BufferSize = 0 };
            if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using Stream file = Files.Open(_path, options);
            file.Write(Encoding.ASCII.GetBytes($"{id} {lastToken} {nextToken}\n"));
            file.SetLength(file.Position);
            Files.Sync(file);
        }

        (Id, _lastToken, _nextToken) = (id, lastToken, nextToken);
    }
}
