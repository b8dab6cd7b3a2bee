using System;

namespace Hexad.Tls;

/// <summary>Settings cannot be used, or OpenSSL is missing. The message is the reason.</summary>
public sealed class TlsException(string message) : Exception(message);
