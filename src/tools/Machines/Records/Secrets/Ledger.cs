// What machines tell each other about credentials: the secrets that have changed since the set-up, and the keys that may get them.
//
//   generation ID EARLIER-ID ...      only after a theft
//   claim VERSION                     the last command that has begun a change
//   pin ...                           see Pin
//   secret ...                        see SecretEntry
//
// A merge only moves forward: to later versions, to revoked keys, and to a generation that names the present one. docs/design/secrets.md
// has why.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The versioned credentials. It is immutable; <see cref="SecretStore"/> keeps a machine's copy.</summary>
internal sealed record Ledger
{
    public const string Overtaken = "Another command changes the secrets too. Let it end, and run this one again.";

    public static readonly Ledger Empty = new();

    private const int DigestBytes = 8, GenerationBytes = 16;

    /// <summary>Empty until a theft. It is random, and only its members learn it, so no other machine can name it as replaced.</summary>
    public string Generation { get; private init; } = "";

    public SecretVersion Claim { get; private init; }

    public IReadOnlyList<SecretEntry> Secrets { get; private init; } = [];

    /// <summary>Those that are not revoked.</summary>
    public IEnumerable<Pin> Pins => AllPins.Where(static pin => pin.Standing == KeyTrust.Pinned);

    /// <summary>Whether it has had a change for all regions.</summary>
    public bool IsInUseEverywhere => Generation.Length > 0 || Secrets.Any(static secret => secret.Region.Length == 0);

    private Pin[] AllPins { get; init; } = [];

    private string[] ReplacedGenerations { get; init; } = [];

    // Those of later releases. They stay in this machine's file, since only those releases know who may get one, and which is newer.
    private string[] UnknownLines { get; init; } = [];

    private long HighestClaim => Secrets.Select(static secret => secret.Version.Claim).Append(Claim.Claim).Max();

    private SecretVersion ServiceKeyVersion => Find(MachineSecrets.ServiceKey)?.Version ?? default;

    public static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, DigestBytes));

    public static long NumberIn(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        ? number : throw new MachineException("A number among the versions of the secrets cannot be read.");

    public static Ledger Parse(string text)
    {
        ILookup<string, string> lines = text.Split('\n').Select(static line => line.Split(' ', 2))
            .ToLookup(static words => words[0], static words => words[^1]);
        string[] generations = lines["generation"].FirstOrDefault("").Split(' ');
        return new Ledger
        {
            Generation = generations[0],
            ReplacedGenerations = generations[1..],
            Claim = lines["claim"].Select(SecretVersion.Parse).FirstOrDefault(),
            AllPins = Latest(lines["pin"].Select(Pin.Parse)),
            Secrets = Latest(lines["secret"].Select(SecretEntry.Parse)),
            UnknownLines = Sorted(text.Split('\n').Where(IsUnknown)),
        };
    }

    /// <summary>Also refuses counters above the clock's milliseconds. That limit keeps rising, so no sender can use them up.</summary>
    public static Ledger ParseReceived(string text)
    {
        Ledger ledger = Parse(text) with { UnknownLines = [] };
        return ledger.AllPins.Select(static pin => pin.Revision).Append(ledger.HighestClaim).Max() <= Ambient.UnixMs
            ? ledger : throw new MachineException("A version of the secrets is impossibly high.");
    }

    public string Encode() => $"generation {string.Join(' ', ReplacedGenerations.Prepend(Generation))}\nclaim {Claim}\n"
        + string.Concat(AllPins.Select(static pin => $"pin {pin.Encode()}\n"))
        + string.Concat(Secrets.Select(static secret => $"secret {secret.Encode()}\n"))
        + string.Concat(UnknownLines.Select(static line => $"{line}\n"));

    /// <summary>What is sent to a machine of this cluster.</summary>
    public string EncodeFor(string cluster) => (For(cluster) with { UnknownLines = [] }).Encode();

    /// <summary>Without the secrets of other regions.</summary>
    public Ledger For(string cluster) => this with { Secrets = [.. Secrets.Where(secret => secret.IsFor(cluster))] };

    public SecretEntry? Find(string name, string region = "") => Secrets.FirstOrDefault(it => it.Name == name && it.Region == region);

    /// <summary>Null unless the key is pinned.</summary>
    public Pin? PinOf(string key) => Pins.FirstOrDefault(pin => pin.Key == key);

    public KeyTrust TrustOf(string key) => Array.Find(AllPins, pin => pin.Key == key)?.Standing ?? KeyTrust.Unknown;

    /// <summary>Stands for the versions of the secrets with this <see cref="SecretEntry.Region"/>.</summary>
    public string DigestOf(string region) => Hash($"{Generation} {string.Join(' ', Secrets.Where(secret => secret.Region == region))}");

    /// <summary>Whether a machine has applied all secrets, as far as one of this region can know.</summary>
    public bool IsConfirmedBy(Pin pin, string ownCluster) =>
        pin.SharedDigest == DigestOf("") && (pin.Cluster != ownCluster || pin.RegionalDigest == DigestOf(ownCluster));

    /// <summary>With a claim that is after all versions so far.</summary>
    public Ledger Claimed(int rotation = 0) => this with { Claim = SecretVersion.First(HighestClaim + 1, rotation) };

    /// <summary>With these secrets, as the next step of the present claim. Unknown words end with the value in use.</summary>
    public Ledger With(params IEnumerable<SecretEntry> secrets)
    {
        SecretVersion version = Claim with { Step = Claim.Step + 1 };
        IEnumerable<SecretEntry> changed = secrets.Select(secret => secret with
        {
            Version = version,
            Used = secret.Used.TrimEnd('\n'),
            UnknownWords = Find(secret.Name, secret.Region) is { } old && old.Used == secret.Used.TrimEnd('\n') ? old.UnknownWords : "",
        });
        return this with { Claim = version, Secrets = Latest(changed.Concat(Secrets)) };
    }

    /// <summary>With other values under the same versions.</summary>
    public Ledger WithValues(Func<SecretEntry, SecretEntry> valuesOf) => this with
    {
        Secrets = [.. Secrets.Select(secret =>
            valuesOf(secret) with { Region = secret.Region, Version = secret.Version, UnknownWords = secret.UnknownWords })],
    };

    /// <summary>Gives some secrets the lowest version, so that a merge replaces them.</summary>
    public Ledger WithoutVersions(Func<SecretEntry, bool> isInDoubt) =>
        this with { Secrets = [.. Secrets.Select(secret => isInDoubt(secret) ? secret with { Version = default } : secret)] };

    public Ledger WithPin(Pin pin) => this with { AllPins = Latest(AllPins.Append(pin)) };

    /// <summary>Pins a key whose owner has only proved a shared secret. That changes no pin, and gives no machine a second.</summary>
    public Ledger Introduce(Pin pin) => TrustOf(pin.Key) switch
    {
        KeyTrust.Pinned => this,
        KeyTrust.Revoked => throw new MachineException($"The key of {pin.Service.Host} has been revoked."),
        _ when Pins.Any(known => known.Id == pin.Id) => throw new MachineException($"{pin.Service.Host} is known with another key."),
        _ => WithPin(pin with { Standing = KeyTrust.Pinned, Revision = 0 }),
    };

    public Ledger Revoke(Func<Pin, bool> isOut) =>
        this with { AllPins = Array.ConvertAll(AllPins, pin => isOut(pin) ? pin with { Standing = KeyTrust.Revoked } : pin) };

    /// <summary>A ledger with exactly these keys and secrets. It replaces this generation and the named ones, at any version.</summary>
    public Ledger NextGeneration(IEnumerable<Pin> pins, IEnumerable<string> replaced, IEnumerable<SecretEntry> secrets) => new Ledger
    {
        Generation = Convert.ToHexStringLower(Ambient.RandomBytes(GenerationBytes)),
        ReplacedGenerations = [.. replaced.Append(Generation).Union(ReplacedGenerations).Except([""])],
        AllPins = Latest(pins.Select(static pin => pin with { Standing = KeyTrust.Pinned, Revision = 0, UnknownWords = "" })),
    }.With(secrets);

    public Ledger Merge(Ledger other)
    {
        if (other.Generation != Generation) return Generation.Length == 0 || other.ReplacedGenerations.Contains(Generation) ? other : this;
        return this with
        {
            Claim = other.Claim.IsAfter(Claim) ? other.Claim : Claim,
            AllPins = Latest(PinsThatCountFor(other).Concat(other.PinsThatCountFor(this))),
            Secrets = Latest(Secrets.Concat(other.Secrets)),
            UnknownLines = Sorted(UnknownLines.Concat(other.UnknownLines)),
        };
    }

    private static bool IsUnknown(string line) => line.Split(' ', 2)[0] is not ("" or "generation" or "claim" or "pin" or "secret");

    private static string[] Sorted(IEnumerable<string> lines) => [.. lines.Distinct().Order(StringComparer.Ordinal)];

    private static Pin[] Latest(IEnumerable<Pin> pins) =>
    [
        .. pins.GroupBy(static pin => pin.Key).Select(static same => same.Aggregate(Pin.Later))
            .OrderBy(static pin => pin.Key, StringComparer.Ordinal),
    ];

    private static SecretEntry[] Latest(IEnumerable<SecretEntry> secrets) =>
    [
        .. secrets.GroupBy(static secret => $"{secret.Name} {secret.Region}").OrderBy(static same => same.Key, StringComparer.Ordinal)
            .Select(static same => same.Aggregate(static (first, second) => second.Version.IsAfter(first.Version) ? second : first)),
    ];

    // A machine that is behind may have pinned a key for a service key that is revoked. An honest owner introduces itself again.
    private IEnumerable<Pin> PinsThatCountFor(Ledger other) => AllPins.Where(pin => !other.ServiceKeyVersion.IsAfter(ServiceKeyVersion)
        || pin.Standing == KeyTrust.Revoked || other.TrustOf(pin.Key) != KeyTrust.Unknown);
}
