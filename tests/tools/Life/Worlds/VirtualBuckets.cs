using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

internal enum BucketFault
{
    None,

    /// <summary>Requests fail without an effect.</summary>
    Unavailable,

    /// <summary>Writes and deletions take effect, and then report a failure.</summary>
    LosesResponses,

    /// <summary>Every second download of a piece breaks off.</summary>
    BreaksDownloads,

    /// <summary>The login lacks the right to delete.</summary>
    DeniesDeletions,
}

/// <summary>What a server does with If-Match.</summary>
internal enum IfMatchSupport
{
    Full,
    OnlyUnquoted,
    Refused,
    Ignored,
}

/// <summary>The objects of a bucket, its logins and its faults.</summary>
internal sealed class VirtualBucket
{
    /// <summary>By their whole keys, which begin with the prefix.</summary>
    public SortedDictionary<string, (StoredObject Object, long ModifiedMs)> Objects { get; } = new(StringComparer.Ordinal);

    /// <summary>The values of AWS_ACCESS_KEY_ID that it accepts.</summary>
    public HashSet<string> AccessKeys { get; } = [];

    /// <summary>What happens to the requests of all machines.</summary>
    public BucketFault Fault { get; set; }

    /// <summary>Whether each download of a dump lacks its last byte.</summary>
    public bool GarblesDumps { get; set; }

    public long DownloadedBytes { get; set; }

    public IfMatchSupport IfMatch { get; set; }

    /// <summary>The addresses of the machines that cannot reach it. Their requests time out.</summary>
    public HashSet<string> CutOff { get; } = [];
}

/// <summary>The simulator's S3.</summary>
internal sealed class VirtualBuckets
{
    private const string Scheme = "s3://";
    private const int LeastLatencyMs = 5, JitterMs = 40, TimeoutMs = 30_000;

    private readonly Dictionary<string, VirtualBucket> _buckets = [];
    private long _lastVersion;

    public VirtualBucket this[string name] => _buckets[name];

    /// <summary>Creates s3://NAME. "NAME at URL" takes its place for those with that AWS_ENDPOINT_URL.</summary>
    public VirtualBucket Create(string name, string accessKey)
    {
        _buckets.Add(name, new VirtualBucket { AccessKeys = { accessKey } });
        return _buckets[name];
    }

    public IObjectStore Open(VirtualTool tool, string address, Func<string, string?> variables)
    {
        if (!address.StartsWith(Scheme, StringComparison.Ordinal)
            || address[Scheme.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) is not [var bucket, .. var folders])
            throw new IOException("The address of a bucket is s3://BUCKET/PREFIX.");
        if (variables("AWS_ACCESS_KEY_ID") is not { Length: > 0 } accessKey)
            throw new IOException("There are no credentials for the bucket. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
        if ($"{bucket} at {variables("AWS_ENDPOINT_URL")}" is var elsewhere && _buckets.ContainsKey(elsewhere)) bucket = elsewhere;
        return new Store(this, tool, bucket, string.Concat(folders.Select(static folder => folder + "/")), accessKey);
    }

    private sealed class Store(VirtualBuckets server, VirtualTool tool, string bucketName, string prefix, string accessKey) : IObjectStore
    {
        private int _downloadCount;

        public string Address => $"{Scheme}{bucketName.Split(" at ")[0]}/{prefix}".TrimEnd('/');

        public StoredObject? Read(string name)
        {
            VirtualBucket bucket = Reach();
            bool isPiece = name.Count(static c => c == '/') > 1;
            if (bucket.Fault == BucketFault.BreaksDownloads && isPiece && _downloadCount++ % 2 == 0) throw Failure("It has ended early.");
            if (bucket.Objects.GetValueOrDefault(prefix + name).Object is not { } found) return null;
            bucket.DownloadedBytes += found.Bytes.Length;
            return found with { Bytes = bucket.GarblesDumps && name.Contains(".rdb") ? found.Bytes[..^1] : [.. found.Bytes] };
        }

        public string Write(string name, ArraySegment<byte> bytes, string? ifVersion = null)
        {
            VirtualBucket bucket = Reach();
            string? present = bucket.Objects.GetValueOrDefault(prefix + name).Object?.Version;
            bool isAccepted = ifVersion is null || bucket.IfMatch switch
            {
                IfMatchSupport.Full => ifVersion == present,
                IfMatchSupport.OnlyUnquoted => ifVersion == present?.Trim('"'),
                _ => bucket.IfMatch == IfMatchSupport.Ignored,
            };
            if (!isAccepted) throw new RequestRefusedException($"A request to {Address} has failed: PreconditionFailed");
            var stored = new StoredObject(bytes.ToArray(), $"\"{++server._lastVersion}\"");
            bucket.Objects[prefix + name] = (stored, (tool.Machine.Clock.WallUs - tool.Machine.WallErrorUs) / 1000);
            AwaitResponse(bucket);
            return stored.Version;
        }

        public IReadOnlyList<string> ListFolders() =>
            [.. Below("").Where(static it => it.Name.Contains('/')).Select(static it => it.Name.Split('/')[0]).Distinct()];

        public IReadOnlyList<ListedObject> List(string folder) => [.. Below(folder + "/")];

        public void Delete(IReadOnlyCollection<string> names)
        {
            if (names.Count == 0) return;
            VirtualBucket bucket = Reach();
            if (bucket.Fault == BucketFault.DeniesDeletions) throw Failure("AccessDenied");
            foreach (string name in names) bucket.Objects.Remove(prefix + name);
            AwaitResponse(bucket);
        }

        public void Dispose()
        {
        }

        private IEnumerable<ListedObject> Below(string start) => Reach().Objects
            .Where(it => it.Key.StartsWith(prefix + start, StringComparison.Ordinal))
            .Select(it => new ListedObject(it.Key[prefix.Length..], it.Value.ModifiedMs));

        private VirtualBucket Reach()
        {
            Travel();
            VirtualBucket bucket = server._buckets.GetValueOrDefault(bucketName) ?? throw Failure("NoSuchBucket");
            if (!tool.Wait(() => !bucket.CutOff.Contains(tool.Machine.Address), TimeoutMs)) throw Failure("The request has timed out.");
            if (bucket.Fault == BucketFault.Unavailable) throw Failure("ServiceUnavailable");
            return bucket.AccessKeys.Contains(accessKey) ? bucket : throw Failure("InvalidAccessKeyId");
        }

        private void AwaitResponse(VirtualBucket bucket)
        {
            Travel();
            if (bucket.Fault == BucketFault.LosesResponses) throw Failure("Connection reset by peer");
        }

        private void Travel() => tool.Wait(null, LeastLatencyMs + tool.Machine.World.ChanceOfNetwork.Below(JitterMs));

        private IOException Failure(string reason) => new($"A request to {Address} has failed: {reason}");
    }
}
