using System;
using System.IO;

using Hexad.Client;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Storage;

namespace Hexad;

/// <summary>
/// The program <c>hexad check-rdb</c>, or <c>redis-check-rdb</c>: decodes a file as a node would, and prints whether it is valid, where the
/// first error is, and how many keys it has. It does not change the file.
/// </summary>
internal static class CheckRdb
{
    private const int PieceBytes = 1 << 20;

    /// <summary>Checks a file; the exit code is 0 if it is valid.</summary>
    internal static int Run(string programName, string[] arguments)
    {
        if (arguments.Length > 0 && arguments[0] is "--version" or "-v")
        {
            Console.WriteLine($"redis-check-rdb {Versions.Redis} (Hexad {Versions.Hexad}, {Build.OfProgram})");
            return 0;
        }

        if (arguments.Length != 1 || arguments[0] is "--help" or "-h")
        {
            Console.Error.WriteLine($"Usage: {programName} <rdb-file-name>");
            return 1;
        }

        if (ProcessArguments.FaultOfPath(arguments[^1]) is { } unusable)
        {
            Console.Error.WriteLine(unusable);
            return 1;
        }

        try
        {
            using FileStream file = File.OpenRead(arguments[0]);
            return IsValid(file, arguments[0], out _, out _) ? 0 : 1;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine("Cannot open file: " + e.Message);
            return 1;
        }
    }

    /// <summary>Checks the RDB file at the start of a file, and prints what it finds; <paramref name="end"/>: where it ends.</summary>
    internal static bool IsValid(FileStream file, string path, out long end, out long createdAtSeconds)
    {
        Console.WriteLine("[offset 0] Checking RDB file " + path);
        var decoder = new RdbDecoder();
        var batch = new RdbBatch();
        byte[] piece = new byte[PieceBytes];
        long keys = 0, expires = 0, expired = 0, nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        RdbOutcome outcome = RdbOutcome.NeedMore;
        using var values = new ValueCheck();
        string? fault = null;
        for (int got; outcome == RdbOutcome.NeedMore && fault is null && (got = file.Read(piece)) > 0;)
        {
            outcome = decoder.Decode(piece.AsSpan(0, got), batch);
            foreach (RdbRecord record in batch)
            {
                fault = values.FaultOf(record);
                if (fault is not null) break;
                if (!record.IsLast) continue;
                keys++;
                if (!record.TryGetExpiry(out UnixMs expiry)) continue;
                expires++;
                if (expiry.Value < nowMs) expired++;
            }

            batch.Clear();
        }

        if (outcome != RdbOutcome.Finished) fault ??= outcome == RdbOutcome.Faulty ? decoder.Fault : "Unexpected EOF reading RDB file";
        if (fault is null)
        {
            Console.WriteLine($"[offset {decoder.Consumed}] Checksum OK");
            Console.WriteLine($@"[offset {decoder.Consumed}] \o/ RDB looks OK! \o/");
        }
        else
        {
            Console.WriteLine("--- RDB ERROR DETECTED ---");
            Console.WriteLine($"[offset {decoder.Consumed}] {fault}");
        }

        if (decoder.Facts.ServerVersion is { Length: > 0 } writer)
            Console.WriteLine($"[info] written by version {writer}, RDB version {decoder.Version}");
        Console.WriteLine($"[info] {keys} keys read");
        Console.WriteLine($"[info] {expires} expires");
        Console.WriteLine($"[info] {expired} already expired");
        (end, createdAtSeconds) = (decoder.Consumed, decoder.Facts.CreatedAtSeconds);
        return fault is null;
    }
}
