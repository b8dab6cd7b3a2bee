// An index is the one object of a copy that is replaced, and only the version that its writer knows may be. Servers differ in If-Match, so
// the first replacement tries in turn, until one is accepted:
//
//   a wrong version       the server ignores the condition      None
//   the version           as AWS                                Quoted
//   it without quotes                                           Unquoted
//   no condition          the server refuses it                 None
//
// Unless the server is known to compare, the writer does so just before each write. Pruning covers the moment between the two.
using System;
using System.IO;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>Replaces an object unless another writer has done so.</summary>
internal sealed class GuardedWrites(IObjectStore store)
{
    private const string WrongVersion = "\"00000000000000000000000000000000\"";

    private Condition _condition;

    private enum Condition
    {
        Untried,
        Quoted,
        Unquoted,
        None,
    }

    /// <summary>Whether the server refuses a writer that has missed a version.</summary>
    public bool AreAtomic => _condition is Condition.Quoted or Condition.Unquoted;

    /// <summary>Returns the new version.</summary>
    /// <param name="name">The object.</param>
    /// <param name="version">The one that it must have; null if it must not exist.</param>
    /// <param name="write">Writes it with that value of If-Match, or without one.</param>
    public string Replace(string name, string? version, Func<string?, string> write)
    {
        if (version is not null && _condition != Condition.None)
        {
            (string IfMatch, Condition Shown)[] attempts = _condition switch
            {
                Condition.Quoted => [(version, _condition)],
                Condition.Unquoted => [(version.Trim('"'), _condition)],
                _ => [(WrongVersion, Condition.None), (version, Condition.Quoted), (version.Trim('"'), Condition.Unquoted)],
            };
            if (TryInTurn(name, version, attempts, write) is { } replaced) return replaced;
        }

        RequireVersion(name, version);
        string written = write(null);
        if (version is not null) _condition = Condition.None;
        return written;
    }

    private string? TryInTurn(string name, string version, (string IfMatch, Condition Shown)[] attempts, Func<string?, string> write)
    {
        if (!AreAtomic) RequireVersion(name, version);
        foreach ((string ifMatch, Condition shown) in attempts)
        {
            try
            {
                string written = write(ifMatch);
                _condition = shown;
                return written;
            }
            catch (RequestRefusedException)
            {
                _condition = Condition.Untried;
            }
        }

        return null;
    }

    private void RequireVersion(string name, string? version)
    {
        if (store.VersionOf(name)?.Trim('"') != version?.Trim('"'))
            throw new IOException($"{store.Address}/{name} has changed since this writer has read it.");
    }
}
