package org.acme.example;

import org.apache.dubbo.config.SslConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** Runs the consumer or the provider with the settings `dubbo.ssl.*`, which Dubbo reads only into an existing SslConfig. */
public class WithTls {
  public static void main(String[] arguments) {
    DubboBootstrap.getInstance().ssl(new SslConfig());
    if (arguments[0].equals("Consumer")) Consumer.main(arguments);
    else Provider.main(arguments);
  }
}
