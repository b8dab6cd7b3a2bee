using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Access;

/// <summary>A user. Sessions refer to it, so that a change of its rights takes effect at once.</summary>
public sealed class User(string name, UserRights rights) : SessionUser
{
    /// <summary>The name, with one character for each byte.</summary>
    public override string Name => name;

    /// <summary>What it may do. Only <see cref="UserTable"/> replaces them, because its sessions depend on them.</summary>
    public UserRights Rights { get; set; } = rights;

    public override bool IsUnrestricted => Rights.IsUnrestricted;

    public override bool AllowsAllKeys => Rights.AllowsAllKeys;

    /// <inheritdoc/>
    public override string Reference => IsSnapshot ? field ??= $"{name} {Rights.Permissions}" : name;

    private bool IsSnapshot { get; init; }

    /// <inheritdoc/>
    public override SessionUser Snapshot() => IsSnapshot ? this : new User(name, Rights) { IsSnapshot = true };

    public override bool KnowsKey(ReadOnlySpan<byte> key) => Rights.KnowsKey(key);

    /// <inheritdoc/>
    public override bool MayReadKey(ReadOnlySpan<byte> key) => Rights.KnowsKey(key, KeyAccess.Read);

    /// <inheritdoc/>
    public override bool MayReadAllData => Rights.MayReadAllData;

    /// <inheritdoc/>
    public override bool MayRun(CommandRow row) => Rights.AllowsCommand(row);

    /// <summary>The user as a line of a configuration or of an ACL file.</summary>
    public override string ToString() => $"user {name} {Rights}";
}

/// <summary>Passwords and permissions of a user. They do not change any more once a user has them: a change starts with a copy.</summary>
public sealed class UserRights
{
    private readonly Dictionary<string, (long Order, byte[] Digest)> _passwords = [];
    private readonly CommandSet _commands;
    private readonly List<Selector> _selectors;
    private readonly bool _allChannelsByDefault;
    private long _addedPasswords;
    private bool? _isUnrestricted;

    /// <summary>The rights of a new user: none, and it is off.</summary>
    public UserRights(CommandSet commands, bool allChannelsByDefault)
    {
        _commands = commands;
        _allChannelsByDefault = allChannelsByDefault;
        _selectors = [NewSelector()];
    }

    /// <summary>A copy that can be changed. New selectors of it start as <paramref name="allChannelsByDefault"/> says now.</summary>
    public UserRights(UserRights other, bool allChannelsByDefault)
    {
        _commands = other._commands;
        _allChannelsByDefault = allChannelsByDefault;
        (_passwords, _addedPasswords) = (new(other._passwords), other._addedPasswords);
        _selectors = other._selectors.ConvertAll(static selector => new Selector(selector));
        IsOn = other.IsOn;
        HasNoPassword = other.HasNoPassword;
        SkipsPayloadCheck = other.SkipsPayloadCheck;
    }

    /// <summary>Whether clients can authenticate as this user.</summary>
    public bool IsOn { get; set; }

    /// <summary>Whether every password is right.</summary>
    public bool HasNoPassword { get; private set; }

    /// <summary>skip-sanitize-payload. It has no effect: RESTORE always checks the whole payload.</summary>
    public bool SkipsPayloadCheck { get; set; }

    /// <summary>The SHA-256 digests of the passwords, the oldest first.</summary>
    public IReadOnlyList<byte[]> Passwords => [.. _passwords.Values.OrderBy(static one => one.Order).Select(static one => one.Digest)];

    /// <summary>The selectors; the first is the root selector, which rules outside of parentheses change.</summary>
    public ReadOnlySpan<Selector> Selectors => CollectionsMarshal.AsSpan(_selectors);

    /// <summary>Whether everything is allowed, so that calls need no check.</summary>
    public bool IsUnrestricted => _isUnrestricted ??= _selectors.Exists(static selector => selector.IsUnrestricted);

    /// <summary>Whether other rights certainly allow all that these do. Only whole commands, keys and channels may differ.</summary>
    public bool AreWithin(UserRights other)
    {
        if (other.IsUnrestricted) return true;
        (string[] own, string[] wider) = (Permissions.Split(' '), other.Permissions.Split(' '));
        return _selectors.Count == 1 && other._selectors.Count == 1 && own.Where(IsOpaque).SequenceEqual(wider.Where(IsOpaque))
            && own.Where(IsPattern).All(rule => wider.Contains(rule) || wider.Contains(rule[0] == '&' ? "&*" : "~*"))
            && _commands.All.All(row => !AllowsCommand(row) || other.AllowsCommand(row));

        static bool IsPattern(string rule) => rule is ['~' or '%' or '&', ..];

        static bool IsOpaque(string rule) => rule is ['+' or '-', ..] ? rule.Contains('|') : !IsPattern(rule) && rule != "resetchannels";
    }

    /// <summary>Whether there is a rule about databases.</summary>
    public bool RestrictsDatabases => _selectors.Exists(static selector => !selector.AllowsAllDatabases);

    /// <summary>Whether a selector allows this channel, or this pattern of channels.</summary>
    public bool AllowsChannel(ReadOnlySpan<byte> name, bool isPattern)
    {
        foreach (Selector selector in _selectors)
            if (selector.AllowsChannel(name, isPattern)) return true;
        return false;
    }

    /// <summary>Whether a selector allows all keys.</summary>
    public bool AllowsAllKeys => _selectors.Exists(static selector => selector.AllowsAllKeys);

    /// <summary>Whether a selector allows this access to a key; by default, any.</summary>
    public bool KnowsKey(ReadOnlySpan<byte> key, KeyAccess access = KeyAccess.None)
    {
        foreach (Selector selector in _selectors)
            if (selector.AllowsKey(key, access)) return true;
        return false;
    }

    /// <summary>Whether a selector allows this command, whatever its arguments.</summary>
    public bool AllowsCommand(CommandRow row) => _selectors.Exists(selector => selector.Allows(row, default));

    /// <summary>Whether a selector allows GET on all keys, or there is the right to a command that shows all writes.</summary>
    public bool MayReadAllData => AllowsCommand(_commands["monitor"u8]) || AllowsCommand(_commands["psync"u8])
        || _selectors.Exists(it => it.AllowsReadingAllKeys && it.AllowsAllDatabases && it.Allows(_commands["get"u8], default));

    /// <summary>The names of the flags that are set.</summary>
    public string[] Flags
    {
        get
        {
            string payload = SkipsPayloadCheck ? "skip-sanitize-payload" : "sanitize-payload";
            return HasNoPassword ? [IsOn ? "on" : "off", "nopass", payload] : [IsOn ? "on" : "off", payload];
        }
    }

    /// <summary>The rules of its selectors.</summary>
    public string Permissions => string.Join(' ', _selectors.Select(static (selector, i) => i == 0 ? $"{selector}" : $"({selector})"));

    /// <summary>All rules, as ACL SETUSER accepts them.</summary>
    public override string ToString()
    {
        var text = new StringBuilder().AppendJoin(' ', Flags);
        foreach (byte[] digest in Passwords) text.Append(" #").Append(Convert.ToHexStringLower(digest));
        return text.Append(' ').Append(Permissions).ToString();
    }

    /// <summary>
    /// Whether this is the digest of one of the passwords. It is compared with all of them, and completely, so that the duration reveals
    /// nothing but their number.
    /// </summary>
    public bool HasPassword(ReadOnlySpan<byte> digest)
    {
        bool found = HasNoPassword;
        foreach ((_, byte[] password) in _passwords.Values) found |= CryptographicOperations.FixedTimeEquals(password, digest);
        return found;
    }

    /// <summary>Adds a password, by its digest.</summary>
    public void AddPassword(byte[] digest)
    {
        _passwords.TryAdd(Convert.ToHexString(digest), (_addedPasswords++, digest));
        HasNoPassword = false;
    }

    /// <summary>Removes a password, by its digest; false if the user does not have it.</summary>
    public bool RemovePassword(byte[] digest) => _passwords.Remove(Convert.ToHexString(digest));

    /// <summary>Removes all passwords: then every one is right, or none.</summary>
    public void ClearPasswords(bool hasNoPassword)
    {
        _passwords.Clear();
        HasNoPassword = hasNoPassword;
    }

    /// <summary>Sets the only password, or that there is none if it is null (requirepass).</summary>
    public void SetPassword(string? password)
    {
        ClearPasswords(hasNoPassword: password is null);
        if (password is not null) AddPassword(SHA256.HashData(LosslessUtf8.GetBytes(password)));
    }

    /// <summary>A selector that is not part of the user yet.</summary>
    public Selector NewSelector() => new(_commands, _allChannelsByDefault);

    /// <summary>Adds a selector.</summary>
    public void Add(Selector selector) => _selectors.Add(selector);

    /// <summary>Removes all selectors but the root selector.</summary>
    public void ClearSelectors() => _selectors.RemoveRange(1, _selectors.Count - 1);

    /// <summary>Back to the rights of a new user.</summary>
    public void Reset()
    {
        ClearPasswords(hasNoPassword: false);
        _selectors.Clear();
        _selectors.Add(NewSelector());
        IsOn = SkipsPayloadCheck = false;
    }
}
