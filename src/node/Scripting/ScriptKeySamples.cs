using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>Some keys of one run, with the script's SHA-1 or function name.</summary>
public sealed record ScriptKeySample(string Name, byte[][] Keys, MonotonicMs SeenAt);

/// <summary>
/// A bounded list of runs that have used undeclared keys on copies. With a key group for only some of its keys, such a script would begin
/// in place, and could fail halfway.
/// </summary>
public sealed class ScriptKeySamples
{
    private const int MaxSamples = 256, MaxPerScript = 8, MaxKeys = 16, MaxKeyBytes = 256, MaxNameLength = 64;

    // No sample is replaced sooner, which limits the reports to other nodes.
    private const long ShortestStayMs = TimeSpan.MillisecondsPerMinute;

    private readonly Dictionary<string, ScriptKeySample> _byShape = [];

    /// <summary>Grows with each sample that is taken.</summary>
    public long Version { get; private set; }

    public IEnumerable<ScriptKeySample> Current(MonotonicMs now) =>
        _byShape.Values.Where(sample => now - sample.SeenAt < RelatedKeys.LifetimeMs);

    /// <summary>Returns the new sample; null if a recent one is alike, or has its place.</summary>
    public ScriptKeySample? Add(string name, IEnumerable<byte[]> keys, MonotonicMs now)
    {
        name = name[..Math.Min(name.Length, MaxNameLength)];
        byte[][] kept = [.. keys.Select(static key => key.Length <= MaxKeyBytes ? key : key[..MaxKeyBytes])
            .DistinctBy(StemOf).Take(MaxKeys)];
        string shape = $"{name} {string.Join(' ', kept.Select(StemOf))}";
        if (ShapeToReplace(name, shape) is { } replaced)
        {
            if (now - _byShape[replaced].SeenAt < ShortestStayMs) return null;
            _byShape.Remove(replaced);
        }

        Version++;
        return _byShape[shape] = new ScriptKeySample(name, kept, now);
    }

    // A segment with a digit is probably an id. In the first one, a word may precede that.
    private static string StemOf(byte[] key)
    {
        string[] segments = Encoding.Latin1.GetString(key).Split(':');
        string first = string.Concat(segments[0].TakeWhile(static each => !char.IsAsciiDigit(each)));
        return string.Join(':', segments.Skip(1).Select(static segment => segment.Any(char.IsAsciiDigit) ? "" : segment).Prepend(first));
    }

    private string? ShapeToReplace(string name, string shape)
    {
        if (_byShape.ContainsKey(shape)) return shape;
        KeyValuePair<string, ScriptKeySample>[] ofScript = [.. _byShape.Where(each => each.Value.Name == name)];
        if (ofScript.Length == MaxPerScript) return ofScript.MinBy(static each => each.Value.SeenAt.Value).Key;
        return _byShape.Count == MaxSamples ? _byShape.MinBy(static each => each.Value.SeenAt.Value).Key : null;
    }
}
