using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Hexad.Client;

namespace Hexad.Bucket;

#pragma warning disable RS0030 // The simulator replaces this whole class: see Open.

/// <summary>A prefix in a bucket of S3, or of a server with its API.</summary>
public sealed class S3Store : IObjectStore
{
    private const string Scheme = "s3://";
    private const int MaxDeletions = 1000, SingleDeletionsAtOnce = 16, ReadAttempts = 3, BaseTimeoutMs = 30_000, SlowestBytesPerMs = 50;

    // Cloudflare's R2 takes one write a second to an object. The library's own pauses are random, and often shorter.
    private const int ThrottledPauseMs = 1100, ThrottledAttempts = 4;

    private readonly AmazonS3Client _client;
    private readonly string _bucket, _prefix;
    private bool _refusesBatches;

    /// <summary>Sends no request yet.</summary>
    /// <exception cref="IOException">The address or the settings are wrong.</exception>
    public S3Store(string address, S3Settings settings)
    {
        string[] parts = IsAddress(address) ? address[Scheme.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) : [];
        if (parts is not [var bucket, ..] || !bucket.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            || parts.Any(static part => part is "." or ".."))
            throw new IOException("The address of a bucket is s3://BUCKET/PREFIX. A server other than AWS is named in AWS_ENDPOINT_URL.");
        (_bucket, _prefix) = (bucket, string.Concat(parts.Skip(1).Select(static part => part + "/")));
        Address = Scheme + string.Join('/', parts);
        _client = settings.CreateClient();
    }

    public string Address { get; }

    public bool KeepsVersions { get; private set; }

    /// <summary>Opens a real bucket, or the simulator's. The arguments are those of <see cref="S3Settings"/>.</summary>
    /// <exception cref="IOException">The address or the settings are wrong.</exception>
    public static IObjectStore Open(string address, Func<string, string?> variables, bool usesInstanceRole) =>
        Ambient.Host?.OpenBucket(address, variables) ?? new S3Store(address, new S3Settings(variables, usesInstanceRole));

    /// <summary>Whether a text is meant as the address of a bucket, not as a path.</summary>
    public static bool IsAddress(string text) => text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase);

    public StoredObject? Read(string name) => Send($"read {Address}/{name}", Piece.MaxBytes, async token =>
    {
        // The library repeats a request only until the head of its response has arrived.
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                using GetObjectResponse response = await _client.GetObjectAsync(_bucket, _prefix + name, token);
                if (response.ContentLength < 0) throw new IOException("The server has not named its length.");
                if (response.ContentLength > Envelope.MaxBytes)
                    throw new InvalidDataException($"{Address}/{name} is larger than any object of a backup.");
                byte[] bytes = new byte[response.ContentLength];
                await response.ResponseStream.ReadExactlyAsync(bytes, token);
                return new StoredObject(bytes, response.ETag);
            }
            catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
            {
                return null;
            }
            catch (IOException) when (attempt < ReadAttempts)
            {
                token.ThrowIfCancellationRequested();
            }
        }
    });

    public string? VersionOf(string name) => Send($"read {Address}/{name}", 0, async token =>
    {
        try
        {
            return (await _client.GetObjectMetadataAsync(_bucket, _prefix + name, token)).ETag;
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    });

    public string Write(string name, ArraySegment<byte> bytes, string? ifVersion = null)
    {
        PutObjectResponse response = Send($"write {Address}/{name}", bytes.Count, token => _client.PutObjectAsync(new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + name,
            InputStream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false),
            IfMatch = ifVersion,
            // Cloudflare's R2 refuses chunks, and a bucket with Object Lock refuses an object without a digest.
            UseChunkEncoding = false,
#pragma warning disable CA5351 // The protocol prescribes MD5, and no security rests on it.
            MD5Digest = Convert.ToBase64String(System.Security.Cryptography.MD5.HashData(bytes)),
#pragma warning restore CA5351
        }, token));
        KeepsVersions = response.VersionId is not (null or "" or "null");
        return response.ETag;
    }

    public IReadOnlyList<string> ListFolders() =>
        [.. Pages("", "/").SelectMany(static page => page.CommonPrefixes ?? []).Select(folder => folder[_prefix.Length..^1])];

    public IReadOnlyList<ListedObject> List(string folder) => [.. Pages(folder + "/", null).SelectMany(static page => page.S3Objects ?? [])
        .Select(it => new ListedObject(it.Key[_prefix.Length..],
            it.LastModified is { } time ? new DateTimeOffset(time).ToUnixTimeMilliseconds() : long.MaxValue))];

    public void Delete(IReadOnlyCollection<string> names)
    {
        foreach (string[] batch in names.Chunk(MaxDeletions))
        {
            _refusesBatches = _refusesBatches || !TryDeleteBatch(batch);
            if (!_refusesBatches) continue;
            foreach (string[] some in batch.Chunk(SingleDeletionsAtOnce))
                Send($"delete in {Address}", 0, token => Task.WhenAll(some.Select(name => DeleteOne(name, token))));
        }
    }

    public void Dispose() => _client.Dispose();

    private bool TryDeleteBatch(string[] names)
    {
        List<KeyVersion> keys = [.. names.Select(name => new KeyVersion { Key = _prefix + name })];
        try
        {
            Send($"delete in {Address}", 0, token => _client.DeleteObjectsAsync(new() { BucketName = _bucket, Objects = keys }, token));
            return true;
        }
        catch (RequestRefusedException)
        {
            return false;
        }
    }

    // Null where a server reports a missing object, which AWS does not.
    private async Task<DeleteObjectResponse?> DeleteOne(string name, CancellationToken token)
    {
        try
        {
            return await _client.DeleteObjectAsync(_bucket, _prefix + name, token);
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    private static bool IsRefusal(Exception e) => e is AmazonServiceException
    {
        StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.MethodNotAllowed or HttpStatusCode.PreconditionFailed
            or HttpStatusCode.NotImplemented,
        ErrorCode: not ("RequestTimeout" or "ExpiredToken"),
    };

    private IEnumerable<ListObjectsV2Response> Pages(string start, string? delimiter)
    {
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix + start, Delimiter = delimiter };
        do
        {
            ListObjectsV2Response page = Send($"list {Address}", 0, token => _client.ListObjectsV2Async(request, token));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
            yield return page;
        }
        while (request.ContinuationToken is not null);
    }

    private static bool IsThrottling(Exception? e) =>
        e is AmazonServiceException { StatusCode: HttpStatusCode.TooManyRequests } or AmazonServiceException { ErrorCode: "SlowDown" }
            or DeleteObjectsException { Response.DeleteErrors: [{ Code: "TooManyRequests" or "SlowDown" }, ..] };

    // A throttled request has had no effect, so even a conditional write can be repeated.
    private static T Send<T>(string action, int byteCount, Func<CancellationToken, Task<T>> request)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return SendOnce(action, byteCount, request);
            }
            catch (IOException e) when (attempt < ThrottledAttempts && IsThrottling(e.InnerException))
            {
                Ambient.Sleep(ThrottledPauseMs);
            }
        }
    }

    private static T SendOnce<T>(string action, int byteCount, Func<CancellationToken, Task<T>> request)
    {
        int timeoutMs = BaseTimeoutMs + (byteCount / SlowestBytesPerMs);
        using var timeout = new CancellationTokenSource(timeoutMs);
        try
        {
            return request(timeout.Token).GetAwaiter().GetResult();
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException)
        {
            throw new IOException($"Could not {action}: the server has not answered in time.", e);
        }
        catch (Exception e) when (e is AmazonServiceException or AmazonClientException or HttpRequestException or WebException
            or SocketException or IOException or XmlException)
        {
            string cause = e switch
            {
                DeleteObjectsException { Response.DeleteErrors: [var first, ..] } => $"{first.Code}: {first.Message}",
                AmazonServiceException { ErrorCode: { Length: > 0 } code } => $"{code}: {e.Message}",
                HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
                    $"{e.GetBaseException().Message}. The certificate of a private CA is named in AWS_CA_BUNDLE",
                _ => e.Message,
            };
            string message = $"Could not {action}: {cause.ReplaceLineEndings(" ").TrimEnd('.')}.";
            throw IsRefusal(e) ? new RequestRefusedException(message, e) : new IOException(message, e);
        }
    }
}
