using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

// The transport's tests again, on the socket path of macOS and Windows.

public sealed class PortableAssociationTests : AssociationTests
{
    protected override bool UsesEpoll => false;
}

public sealed class PortableListeningTests : ListeningTests
{
    protected override bool UsesEpoll => false;
}

public sealed class PortableStreamTests : StreamTests
{
    protected override bool UsesEpoll => false;
}

public sealed class PortableBackPressureTests : BackPressureTests
{
    protected override bool UsesEpoll => false;
}

public sealed class PortableHostilePeerTests : HostilePeerTests
{
    protected override bool UsesEpoll => false;
}

public sealed class PortableTlsTests(TestCertificate certificate) : TlsTests(certificate)
{
    protected override bool UsesEpoll => false;
}
