using System.IO;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Turns the options of a command into access to a bucket.</summary>
internal static class BucketAccess
{
    /// <summary>Sends no request yet. The caller disposes of the store.</summary>
    /// <exception cref="IOException">An option, a variable or the key file is wrong.</exception>
    public static Envelope Open(string address, BucketOptions options, ClusterLog log)
    {
        if (options.KeyFile is not null == options.IsUnencrypted)
        {
            throw new IOException($"A bucket needs either {log.Option("key-file")} FILE or {log.Option("no-encryption")}. "
                + "For a new backup, 'openssl rand -hex 32' prints a key.");
        }

        KeyRing keys = options.KeyFile is { } file ? KeyRing.Read(file) : KeyRing.None;
        return new Envelope(S3Store.Open(address, options.Variables ?? Ambient.Variable, options.UsesInstanceRole), keys);
    }

    /// <summary>Why a backup cannot be written with these options; null if it can.</summary>
    public static string? FaultOf(ClusterRequest request, string folder, ClusterLog log) => request.Bucket switch
    {
        _ when S3Store.IsAddress(folder) => $"A backup is written to a directory. Name one, and add {log.Option("upload")} {folder}",
        { Address: null } options when options != new BucketOptions() =>
            $"Only the copy in a bucket is encrypted, and its options need {log.Option("upload")} s3://BUCKET/PREFIX.",
        { Address: { } address } when BucketCopy.Split(address) is (var prefix, not null) =>
            $"{address} ends with the id of one backup. Use {log.Option("upload")} {prefix}",
        { Every: { } every } when !request.Continuous || TimeText.DurationMsOf(every) is not (>= 1000 and <= UploadDuty.IdleMs) =>
            $"{log.Option("upload-every")} takes a time from 1s to 60s, for a continuous backup.",
        _ => null,
    };

    /// <summary>The options that another command needs to read the same bucket, each after a space.</summary>
    public static string Typed(BucketOptions options, ClusterLog log) =>
        (options.KeyFile is { } file ? $" {log.Option("key-file")} {Invocation.Word(file)}" : "")
        + (options.IsUnencrypted ? $" {log.Option("no-encryption")}" : "")
        + (options.UsesInstanceRole ? $" {log.Option("instance-role")}" : "");
}
